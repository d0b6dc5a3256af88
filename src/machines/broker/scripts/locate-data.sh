# The shell function `locate_data` finds all parts of a node's data, whether or not its broker runs. Call it after
# locate_broker; its arguments are further config files. The metadata and the classic queues are in `data_dir`. It sets:
# - quorum_dir, stream_dir and wal_dir: the real directories of quorum queues, streams and the write-ahead log
# - moved_parts: a word `quorum:DIRECTORY`, `wal:DIRECTORY` or `stream:DIRECTORY` for each that a setting or a link has moved
# - data_obstacles: why a copy of these directories would not be the node's data, one reason per line
# - has_mounts: set if a file system is mounted inside `data_dir`
# It ends the script if a path cannot be resolved.
# shellcheck disable=SC2154,SC2034 # locate_broker sets the variables, and the callers read the results
. machines/broker/scripts/part-entries.sh
. machines/broker/scripts/read-tree.sh
# shellcheck disable=SC2120 # the arguments are optional
locate_data() {
  main_file=$(path_in_settings CONFIG_FILE "$conf_dir/rabbitmq") more_files=$(path_in_settings CONFIG_FILES "$conf_dir/conf.d")
  [ ! -d "$more_files" ] || more_files="$more_files/*.conf"
  # shellcheck disable=SC2086 # the setting is a pattern
  places=$(places_in "$main_file" "$main_file.conf" $more_files "$main_file.config" "$(path_in_settings ADVANCED_CONFIG_FILE "$conf_dir/advanced.config")" "$@")
  real_data=$(real_path "$data_dir") || exit
  moved_parts='' has_mounts='' data_obstacles=''
  case $places in *unreadable:*) add_obstacle "a file of its settings cannot be read: $(printf '%s\n' "$places" | sed -n 's/^unreadable://p' | head -1)" ;; esac
  locate_part quorum ra.data_dir "$(path_in_settings QUORUM_DIR "$data_dir/quorum")" "$real_data/quorum"; quorum_dir=$place
  wal_dir=$(real_path "$quorum_dir/$node") || exit
  locate_part wal ra.wal_data_dir "$quorum_dir/$node" "$wal_dir"; wal_dir=$place
  locate_part stream osiris.data_dir "$(path_in_settings STREAM_DIR "$data_dir/stream")" "$real_data/stream"; stream_dir=$place
  [ -d "$real_data" ] || return 0
  # Ra's own links between segments are deeper.
  link=$(cd -- "$real_data" && search . -maxdepth 3 -type l ! -path ./quorum ! -path ./stream -print -quit) &&
    { [ -n "$link" ] || link=$(cd -- "$real_data" && search ./msg_stores -type l -print -quit); } &&
    devices=$(search "$real_data" -maxdepth 2 -type d -exec stat -c %d {} +) ||
    add_obstacle "the files in $real_data cannot be listed"
  [ -z "$link" ] || add_obstacle "$real_data/${link#./} is a symbolic link"
  for device in $devices; do [ "$device" = "${devices%%[!0-9]*}" ] || has_mounts=1; done
}

# Prints `APPLICATION.KEY VALUE` for each data directory that these files set. A value that is no plain text is `?`.
places_in() {
  for file; do
    [ -f "$file" ] || continue
    [ -r "$file" ] || echo "unreadable:$file"
    case $file in
      *.conf) sed -nE 's/[[:space:]]*(#.*)?$//; s/^[[:space:]]*raft(\.data_dir)[[:space:]]*=[[:space:]]*/ra\1 /p; s/^[[:space:]]*stream(\.data_dir)[[:space:]]*=[[:space:]]*/osiris\1 /p' "$file" | tr -d "\"'" ;;
      *) sed -E 's/^(([^"%]|"[^"]*")*)%.*/\1/' "$file" | tr '\n\r\t' '   ' | grep -oE '[][]|"[^"]*"|\{ *[a-z_]+ *, *("[^"]*")?' |
        awk -F '"' '/^\[/ { depth++ } /^\]/ { depth-- } /^\{/ { key = $1; gsub(/[{, ]/, "", key)
          if (depth == 1) application = key; else if (depth == 2 && key ~ /data_dir$/) print application "." key, (NF > 1 ? $2 : "?") }' ;;
    esac
  done
}

# $1 is the part, $2 its setting, $3 its directory without that setting, and $4 its usual real directory. Sets place.
locate_part() {
  given=$(printf '%s\n' "$places" | sed -n "s/^$2 //p" | tail -1)
  given=${given:-$3}
  place=$(real_path "$given") || exit
  [ "$place" != "$4" ] || return 0
  case $given in /*) ;; *) place=$given ;; esac
  case $place in
    / | [!/]* | *[!A-Za-z0-9_@%+=./-]*) add_obstacle "its $1 directory is not a plain absolute path: $place"; return ;;
  esac
  moved_parts="$moved_parts $1:$place"
  # Root must not copy other users' files because of a setting or a link that the broker's user can write.
  # shellcheck disable=SC2046 # the entries are a pattern
  foreign=$(search "$place"/$(part_entries "$1") -maxdepth 0 \( -type l -o ! -user "$(id -u -- "$keeper" 2>/dev/null || id -u)" \) -print -quit) &&
    can_list "$place" || add_obstacle "the files in $place cannot be listed"
  [ -z "$foreign" ] || add_obstacle "$foreign is a symbolic link, or does not belong to the user $keeper"
}

add_obstacle() { data_obstacles=$(printf '%s\n' ${data_obstacles:+"$data_obstacles"} "$1"); }

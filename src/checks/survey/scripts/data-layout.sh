# Says how a rollback copy of `$data_dir` can be kept. Prints `usual` for the packages' layout; `parts` if only a cold
# backup would hold all of that layout; `moved`, the real directory and the file of feature flags if the copy can stay
# beside the data; otherwise nothing. The arguments are the config files.
# shellcheck disable=SC2154 # locate_broker sets the variables
. ssh/scripts/become-rabbitmq.sh
. machines/broker/scripts/locate-data.sh
on_one_disk() { disk=$(stat -c %d -- "$1") && [ "$disk" = "$(stat -c %d -- "$2")" ]; }
has_all_parts() {
  for part in $moved_parts; do case ${part#*:}/ in "$1"/*) ;; *) return 1 ;; esac; done
  [ -z "$has_mounts" ]
}
locate_data "$@"
[ -z "$data_obstacles" ] || exit 0
home=$(readlink -f /var/lib/rabbitmq) real=$real_data
case $real in
  "$home/mnesia" | "$home"/mnesia/*)
    if on_one_disk "$home" "$home/mnesia"; then
      if has_all_parts "$home/mnesia"; then echo usual; else echo parts; fi
      exit
    fi ;;
esac

flags=$(path_in_settings FEATURE_FLAGS_FILE "$data_base/$node-feature_flags")
[ -f "$flags" ] || flags=$data_dir-feature_flags
# A rollback renames the directory, as rabbitmq.
if has_all_parts "$real" && [ -d "$real" ] && [ -f "$flags" ] && on_one_disk "$real" "$real/.." && ! mountpoint -q -- "$real" &&
  (become_rabbitmq test -w "$real/.."); then
  printf 'moved\n%s\n%s\n' "$real" "$(readlink -f -- "$flags")"
fi

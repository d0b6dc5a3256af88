# Adds the moved parts of the data to tar's arguments. The archive has them in their usual place, instead of any files there.
# shellcheck disable=SC2154 # locate_broker sets the variables
. machines/broker/scripts/locate-data.sh
locate_data
[ -z "$data_obstacles" ] || { printf 'the copy would not be whole: %s\n' "$data_obstacles" >&2; exit 1; }
own=var/lib/rabbitmq/mnesia/$node renames=''
for part in $moved_parts; do
  from=${part#*:} part=${part%%:*}
  entries=$(part_entries "$part") usual=$(usual_place "$part")
  case $part in
    quorum) renames="$renames;s,^[.]$from/$node,$own/quorum/$node,S" unused=$usual ;;
    wal) renames="$renames;s,^[.]$from/\\([^/]*[.]wal\\)\$,$own/$usual/\\1,S" unused=$usual/$entries
      set -- --anchored --no-wildcards-match-slash "--exclude=.$quorum_dir/$node/$entries" --wildcards-match-slash --no-anchored "$@" ;;
    stream) renames="$renames;s,^[.]$from/,$own/stream/,S" unused=$usual ;;
  esac
  set -- --anchored "--exclude=$own/$unused" "--exclude=./$node/$unused" --no-wildcards-match-slash \
    "--exclude=${from#/}/$entries" "--exclude=${from#/}/rabbitctl-*" --wildcards-match-slash --no-anchored "$@"
  cd / || exit
  # shellcheck disable=SC2086 # the entries are a pattern
  ! has_match ".$from"/$entries || set -- "$@" -C / ".$from"/$entries
done
[ -z "$renames" ] || set -- --transform "${renames#;}" "$@"

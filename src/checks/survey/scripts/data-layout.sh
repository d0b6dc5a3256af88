# Says how a rollback copy of `$data_dir` can be kept. Prints `usual` for the packages' layout; `moved`, the real
# directory and the file of feature flags if the copy can stay beside the data; otherwise nothing.
# shellcheck disable=SC2154 # locate_broker sets the variables
. ssh/scripts/become-rabbitmq.sh
on_one_disk() { [ "$(stat -c %d -- "$1")" = "$(stat -c %d -- "$2")" ]; }
home=$(readlink -f /var/lib/rabbitmq) real=$(readlink -m -- "$data_dir")
case $real in "$home/mnesia" | "$home"/mnesia/*) on_one_disk "$home" "$home/mnesia" && echo usual && exit ;; esac

flags=$(path_in_settings FEATURE_FLAGS_FILE "$data_base/$node-feature_flags")
[ -f "$flags" ] || flags=$data_dir-feature_flags
for part in QUORUM_DIR STREAM_DIR; do
  case $(readlink -m -- "$(path_in_settings $part "$real")")/ in "$real"/*) ;; *) exit 0 ;; esac
done
# A copy would miss Raft data that a link, a mount or a setting puts elsewhere. The arguments are the config files.
[ "$(find "$real" -maxdepth 2 \( -type l -printf 'link\n' -o -type d -printf '%D\n' \) | sort -u | wc -l)" = 1 ] || exit 0
! grep -qsE '^[^#%]*(raft\.|\{ *)(wal_)?data_dir' -- /dev/null "$@" || exit 0
# A rollback renames the directory, as rabbitmq.
if [ -d "$real" ] && [ -f "$flags" ] && on_one_disk "$real" "$real/.." && ! mountpoint -q -- "$real" &&
  (become_rabbitmq test -w "$real/.."); then
  printf 'moved\n%s\n%s\n' "$real" "$(readlink -f -- "$flags")"
fi

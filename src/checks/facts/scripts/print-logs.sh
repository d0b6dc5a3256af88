# Prints the machine's time, and defines print_logs. Exits with 66 if no log can be read.
# $1 is the node name. The rest are the logs that the node reports, if known: paths, or words such as <stdout>.
node=$1
shift
date '+%s.%N %z'
. machines/broker/scripts/locate-broker.sh
locate_broker
. checks/facts/scripts/log-entries.sh
. checks/facts/scripts/dated-log.sh
export LC_ALL=C
[ $# -gt 0 ] || set -- "$log_dir/$node.log"
log=
for file; do case $file in *_upgrade.log) ;; /*) [ ! -r "$file" ] || log=$file ;; esac; done
[ -n "$log" ] || [ -z "$service" ] ||
  set -- "$(systemctl cat "$service" 2>/dev/null | sed -n 's/^StandardOutput=//p' | tail -1 | cut -s -d: -f2-)"

print_logs() { print_undated "$@" | with_dates; }
print_undated() {
  for file; do
    for part in "$file.1" "$file.0"; do
      [ -z "$(find "$part" -type f -mmin -60 2>/dev/null)" ] || end_of_file 20000000 "$part"
    done
    case $file in /*) [ ! -f "$file" ] || end_of_file 20000000 "$file" ;; esac
  done
  [ -n "$log" ] || [ -z "$service" ] || read_journal 100000 | mark_cut
}

# A file is empty after its rotation.
if [ -z "$log" ] || [ -s "$log" ]; then
  print_logs "$@" | grep -aqE '[0-9]{4}-[0-9]{2}-[0-9]{2}[ T][0-9:]{8}.*<[0-9]+\.[0-9]+\.[0-9]+>' || exit 66
fi

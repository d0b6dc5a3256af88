# The start of each script about a restart's record on a machine. Runs as root. $1 is the node and $2 the run.
# A file in $notes proves a finished piece of work, also after a reboot:
#   prepared     the packages in `held` are held, and `new` is the file of settings for the path in `target`
#   hook-stopped the hook has succeeded
#   put-settings the new file is in place; `old` is the previous one, unless `no-old` says that there was none
#   kept         the node has finished its turn with the new file
#   reboot       the run asked for a reboot, in the boot whose id the file holds
fail() { echo "$*" >&2; exit 1; }
case $2 in '' | *[!A-Za-z0-9-]*) fail "$2 is not the id of a run" ;; esac
notes=/var/lib/rabbitctl/restarts/$1/$2
shift 2
umask 022
note() { printf %s "$2" >"$notes/$1.new" && sync "$notes/$1.new" && mv "$notes/$1.new" "$notes/$1" && sync "$notes"; }

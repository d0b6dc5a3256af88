# Shell functions about the parts `quorum`, `wal` and `stream` of the data of `$node`.
# shellcheck disable=SC2154 # the caller sets node

# Prints the pattern of the part's entries in its directory, which may also hold lost+found or another part.
# The folder of a stream ends in the time of its creation.
part_entries() { case $1 in quorum) printf %s "$node" ;; wal) printf %s '*.wal' ;; *) printf %s '*_[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]*' ;; esac; }

# Prints the part's usual directory, relative to the data directory. A backup has it there.
usual_place() { case $1 in wal) printf %s "quorum/$node" ;; *) printf %s "$1" ;; esac; }

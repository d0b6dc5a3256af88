# Releases the holds. The notes of finished work stay, because the run may be resumed until its lock is gone.
. operations/rolling-restart/scripts/restart-record.sh
. operations/rolling-restart/scripts/holds.sh
rm -f "$notes/prepared" "$notes/new" && release_packages "$notes"

# Releases the holds. The notes of finished work stay, because the run may be resumed until its lock is gone.
. operations/steps/scripts/restart-record.sh
. operations/steps/scripts/holds.sh
rm -f "$notes/prepared" "$notes/new" && release_packages "$notes"

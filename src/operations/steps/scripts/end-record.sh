# Releases the holds. The record stays, because the run may be resumed until its lock is gone.
. operations/steps/scripts/restart-record.sh
. operations/steps/scripts/holds.sh
release_packages "$notes" && rm -f "$notes/new"

# Releases the holds. The notes of finished work stay, because the run may be resumed until its lock is gone.
. runs/steps/scripts/restart-record.sh
. runs/steps/scripts/holds.sh
rm -f "$notes/prepared" "$notes/new" && release_packages "$notes"

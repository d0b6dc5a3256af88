# Records that the node has finished its turn with the new file, which is then never put back.
. runs/steps/scripts/restart-record.sh
note kept

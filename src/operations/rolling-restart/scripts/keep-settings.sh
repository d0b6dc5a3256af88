# Records that the node has finished its turn with the new file, which is then never put back.
. operations/rolling-restart/scripts/restart-record.sh
note kept

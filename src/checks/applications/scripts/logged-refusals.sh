# Prints the machine's time, then the log entries that may be refusals: one a line, in no order.
. checks/facts/scripts/print-logs.sh
. checks/applications/scripts/select-refusals.sh
print_logs "$@" | select_refusals

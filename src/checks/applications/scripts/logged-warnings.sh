# Prints the machine's time, then the output of select_warnings.
. checks/facts/scripts/print-logs.sh
. checks/applications/scripts/select-warnings.sh
print_logs "$@" | select_warnings

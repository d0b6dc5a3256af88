# Gives logs whose entries have no date the form of a log file: time, level and process before each line.

# Replaces the times of time_format = epoch_secs and epoch_usecs, in text and JSON. Not every awk has strftime.
with_dates() {
  awk '
    function date(digits,  s, days, era, year, day, month) {
      s = substr(digits, 1, 10); days = int(s / 86400) + 719468; era = int(days / 146097); days %= 146097
      year = int((days - int(days / 1460) + int(days / 36524) - int(days / 146096)) / 365)
      day = days - 365 * year - int(year / 4) + int(year / 100); month = int((5 * day + 2) / 153)
      return sprintf("%d-%02d-%02d %02d:%02d:%02d.%s+00:00", era * 400 + year + (month > 9), (month + 2) % 12 + 1,
        day - int((153 * month + 2) / 5) + 1, s % 86400 / 3600, s % 3600 / 60, s % 60, substr(substr(digits, 11) "000000", 1, 6))
    }
    /^[0-9]+ \[[a-z]+\] </ && length($1) >= 10 { print date($1) substr($0, length($1) + 1); next }
    /^[{]"[a-z]+":[0-9]+,/ && match($0, /[0-9]+/) && RLENGTH >= 10 {
      print substr($0, 1, RSTART - 1) "\"" date(substr($0, RSTART, RLENGTH)) "\"" substr($0, RSTART + RLENGTH); next
    }
    { print }'
}

# Prints the last $1 entries of the journal of $service. With log.journald, time, level and process are fields of an entry.
read_journal() {
  if ! journalctl -u "$service" -o json -n 200 --no-pager 2>/dev/null | grep -q '"ERL_PID"'; then
    journalctl -u "$service" -o cat -n "$1" --no-pager 2>/dev/null
    return
  fi
  journalctl -u "$service" -o json --all --output-fields=MESSAGE,PRIORITY,ERL_PID -n "$1" --no-pager 2>/dev/null | awk '
    function field(name) { return match($0, "[{,] ?\"" name "\" ?: ?\"[^\"]*") ? value(substr($0, RSTART, RLENGTH)) : "" }
    function value(pair) { sub(/.*"/, "", pair); return pair }
    BEGIN { split("emergency alert critical error warning notice info debug", levels) }
    {
      gsub(/\\\\/, "\001"); gsub(/\\"/, "\002")
      text = field("MESSAGE"); process = field("ERL_PID")
      prefix = process == "" ? "" : field("__REALTIME_TIMESTAMP") " [" levels[field("PRIORITY") + 1] "] " process " "
      count = split(text, parts, /\\n/)
      for (n = 1; n <= count; n++) if (n < count || parts[n] != "") print prefix parts[n]
    }' | tr '\001\002' '\134"'
}

# Filters a log for warnings, errors, and the entries that tell when a member stopped or started. Prints a count and an
# entry on each line, with \037 for its line ends. Entries of the same ten seconds that differ only in numbers become one.
# Of each kind it keeps the latest, so that a flood does not hide the others. Of a crash it keeps the start and the reason.
# When a flood has used up the room, each other wording still gets one line.
select_warnings() {
  awk '
    function finish(  kind, key) {
      if (entry == "") return
      kind = substr(words, 1, 600); gsub(/[0-9]+/, "", kind)
      key = (match(entry, /[0-9][0-9]:[0-9][0-9]:[0-9]/) ? substr(entry, 1, RSTART + 6) : "") kind
      if (!(key in count) || is_event) { if (is_event) key = NR; order[++keys] = key; kinds[key] = is_event ? NR : kind }
      count[key]++; latest[key] = entry; entry = ""
    }
    index($0, "\033") || index($0, "\037") { gsub(/\033\[[0-9;]*m|\037/, "") }
    { prefix = match($0, /^[^<]*\] <[0-9.]+> ?/) ? substr($0, 1, RLENGTH) : ""; text = substr($0, length(prefix) + 1, 1500) }
    (prefix == last && prefix != "") || (prefix == "" && !/^[{]"/) {
      if (text ~ /Reason for termination|exception (exit|error|throw):|  reason:/ && !reasons++) left = 8
      if (entry != "" && left-- > 0) { entry = entry "\037" prefix text; words = words text }
      next
    }
    { finish(); last = prefix; left = 5; reasons = 0; words = text }
    { is_event = $0 ~ /(> |":")(Server startup complete|RabbitMQ is asked to stop|rabbit on node [^ ]* (up|down))/ }
    is_event || prefix ~ /\[(warn|erro|crit|aler|emer)/ || text ~ /^TLS server: .*Fatal/ { entry = prefix text }
    /^[{]"/ && (is_event || /":"(warning|error|critical|alert|emergency)"|":"TLS server: .*Fatal/) { entry = substr($0, 1, 20000) }
    END {
      finish()
      for (n = keys; n > 0; n--) {
        wording = kinds[order[n]]
        if (wording !~ /^[0-9]+$/) gsub("[(][^)]*[)]|\047[^\047]*\047|\"[^\"]*\">>|vhost [^\047]* not found", "", wording)
        if ((!seen[wording]++ && shown < 4000) || (shown < 3000 && ++kept[kinds[order[n]]] <= 360)) {
          shown++; print count[order[n]], latest[order[n]]
        }
      }
    }'
}

# A shell function that reads `$cookie_file` as Erlang does: it ignores a line end and the white space after that.
# Erlang refuses a file with more text, so that text is kept and such a file equals no valid one.
print_cookie() { tr '\r' '\n' < "$cookie_file" | awk 'NR == 1 { printf "%s", $0; next } /[^ ]/ { printf "\n%s", $0 }'; }

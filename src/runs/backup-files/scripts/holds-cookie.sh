# The shell function `holds_cookie FILE` recognises the Erlang cookie by a file's name, by its whole content, or by a
# setting. It does not search for the value: a cookie such as `rabbit` would exclude every file. `$cookie_file` is the
# broker's cookie, and `$process_home` its HOME. Only shell built-ins see the value, so `ps` cannot show it.
holds_cookie() {
  case ${1##*/} in *.cookie | *erlang[._-]cookie*) return 0 ;; esac
  if grep -Eq '^[^#%]*(-setcookie +|ERLANG_COOKIE=)["'"'"']?[^$"'"'"' ]' -- "$1"; then return 0; fi
  for cookie in /var/lib/rabbitmq/.erlang.cookie "$cookie_file" "$process_home/.erlang.cookie"; do
    if [ -r "$cookie" ] && [ -s "$cookie" ] && [ "$(start_of "$1")" = "$(start_of "$cookie")" ]; then return 0; fi
  done
  return 1
}
start_of() { head -c 1024 -- "$1" | tr -d '\0\r\n'; }

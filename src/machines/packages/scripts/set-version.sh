# The shell function `set_version FILE VALUE`. It sets RABBITMQ_VERSION in a Compose project's file of variables.
# The file holds secrets, so its text passes only through pipes and the shell's own printf.
set_version() (
  file=$1 key='^\([[:blank:]]*\(export[[:blank:]]\{1,\}\)\{0,1\}RABBITMQ_VERSION[[:blank:]]*[=:][[:blank:]]*\)'
  [ -e "$file" ] || : >"$file" || exit
  file=$(readlink -f "$file") || exit
  # The dot protects the last line ends.
  old=$(cat "$file" && echo .) || exit
  if grep -q "$key" "$file"; then new=$(sed "s/${key}[^[:space:]]*/\\1$2/" "$file" && echo .) || exit
  else new=$(awk 1 "$file" && echo "RABBITMQ_VERSION=$2" && echo .) || exit; fi
  [ "$new" != "$old" ] || exit 0
  # shellcheck disable=SC2012 # stat differs between Linux and macOS
  rights() { ls -ln "$1" | awk '{ print $1, $2, $3, $4 }'; }
  copy=$(mktemp "$file.XXXXXX" 2>/dev/null) && cp -p "$file" "$copy" 2>/dev/null
  trap 'rm -f "$copy"' EXIT
  trap 'exit 143' HUP INT TERM
  # A rename cannot leave half a file, but only root can give the copy another user's name.
  if [ -n "$copy" ] && [ "$(rights "$copy")" = "$(rights "$file")" ]; then printf %s "${new%.}" >"$copy" && mv "$copy" "$file"
  else printf %s "${new%.}" >"$file"; fi
)

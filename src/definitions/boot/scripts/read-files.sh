# Prints the path and the text of file $1, or of each file in that directory, each followed by a zero byte.
# $2 is the most bytes that the files may have together. Like the broker, it includes hidden files.
path=$1 limit=$2 total=0
show() {
  [ -f "$1" ] && [ -r "$1" ] || { printf '%s is not a file that the user rabbitmq can read\n' "$1" >&2; exit 1; }
  total=$((total + $(wc -c <"$1")))
  [ "$total" -le "$limit" ] || { echo "rabbitctl reads at most $((limit / 1048576)) MiB" >&2; exit 1; }
  printf '%s\0' "$1"
  tr '\0' '?' <"$1" || exit
  printf '\0'
}
[ -d "$path" ] && [ -r "$path" ] && [ -x "$path" ] || { show "$path"; exit; }
for file in "${path%/}"/* "${path%/}"/.[!.]* "${path%/}"/..?*; do
  [ ! -e "$file" ] || show "$file"
done

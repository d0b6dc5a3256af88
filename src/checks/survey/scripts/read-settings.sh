# The arguments after the node are the files that the broker has read. Prints `NAME BASE64` lines.
. checks/survey/scripts/settings-paths.sh
encode() { printf %s "$1" | base64 -w0; }
echo "main $(encode "$main")"
echo "more $(encode "$more")"
echo "advanced $(encode "$advanced")"
IFS=
for file in "$main" "$main.config" "$main.conf" $more "$advanced" "$@"; do
  [ ! -L "$file" ] || echo "link:$(encode "$file") "
  [ -f "$file" ] || continue
  content=$(base64 -w0 "$file") || exit
  echo "file:$(encode "$file") $content"
done

# Takes PACKAGE=VERSION words. `apt-get download` needs no lock, works while dpkg is interrupted, and also copies from file
# repositories. Before apt 3 it keeps their file names, so files are renamed to the names that `install --no-download`
# looks for. Also fetches the installed versions for a rollback, and prints `gone PACKAGE` for those that cannot be had.
# A package already staged with its dependencies is accepted even if refreshed lists no longer have it.
. machines/packages/scripts/apt-archived.sh
staged() {
  . machines/packages/scripts/apt-use-staged.sh
  [ -n "$unlisted" ] || return
  apt-get --yes --quiet --download-only --no-download --no-install-recommends --allow-change-held-packages \
    -o Debug::NoLocking=true install "$@" >/dev/null 2>&1 && simulate "$@"
}
simulate() { changes=$(apt-get --simulate --no-install-recommends --allow-change-held-packages install "$@"); }
fetch() {
  : >"$before" && apt-get --quiet download "$@" || return
  find . -maxdepth 1 -name '*.deb' -cnewer "$before" | while read -r file; do
    name=$(dpkg-deb --show --showformat='${Package}_${Version}_${Architecture}.deb' "$file" | sed 's/:/%3a/g')
    [ "$file" = "./$name" ] || mv -f "$file" "$name"
  done
}
before=$(mktemp) || exit
trap 'rm -f "$before"' EXIT
trap 'exit 143' HUP INT TERM
new=
if ! staged "$@"; then
  simulate "$@" || { echo "$changes"; exit 100; }
  new=$(echo "$changes" | sed -n 's/^Inst \([^ ]*\) .*(\([^ ]*\) .*/\1=\2/p')
fi
old=$(echo "$changes" | sed -n 's/^Remv/Inst/; s/^Inst \([^ ]*\) \[\([^]]*\)\].*/\1=\2/p')
eval "$(apt-config shell archives Dir::Cache::archives/d)"
mkdir -p "$archives/partial" && cd "$archives" || exit
[ -z "$new" ] || fetch $new || exit
for package in $old; do
  fetch "$package" >/dev/null 2>&1
  [ -n "$(archived "$package")" ] || echo "gone ${package%%=*}"
done
exit 0

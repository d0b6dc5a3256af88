# Restores the previous file of settings, or removes the new one if there was none.
. operations/rolling-restart/scripts/restart-record.sh
. machines/broker/scripts/enter-directory.sh
[ -e "$notes/old" ] || [ -e "$notes/no-old" ] || exit 0
target=$(cat "$notes/target") && enter "${target%/*}" || fail "the directory of $target cannot be entered"
rm -f "$notes/put-settings" && sync "$notes" || exit
if [ -e "$notes/old" ]; then
  cp -T --remove-destination --preserve=mode,ownership,timestamps "$notes/old" "./${target##*/}" || exit
else rm -f "./${target##*/}" || exit
fi
sync -f . && rm -f "$notes/old" "$notes/no-old"

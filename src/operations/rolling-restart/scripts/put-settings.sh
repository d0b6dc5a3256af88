# $3 is the broker's unit. Saves the previous file once, outside the directories that the broker reads.
. operations/rolling-restart/scripts/restart-record.sh
. machines/broker/scripts/enter-directory.sh
target=$(cat "$notes/target") && enter "${target%/*}" || fail "the directory of $target cannot be entered"
file=./${target##*/}
if [ -e "$notes/old" ] || [ -e "$notes/no-old" ]; then :
elif [ -e "$file" ] || [ -L "$file" ]; then
  cp -T -a --remove-destination "$file" "$notes/old.new" || exit
  [ -f "$notes/old.new" ] && [ ! -L "$notes/old.new" ] || fail "$target is not a regular file"
  sync "$notes/old.new" && mv "$notes/old.new" "$notes/old" && sync "$notes" || exit
else note no-old || exit
fi
if [ -e "$notes/old" ]; then
  chown --reference="$notes/old" "$notes/new" && chmod --reference="$notes/old" "$notes/new" || exit
else
  user=$(systemctl show -p User --value "$1") group=$(systemctl show -p Group --value "$1")
  chown "root:${group:-$(id -g "${user:-rabbitmq}")}" "$notes/new" && chmod 640 "$notes/new" || exit
fi
cp -T --remove-destination --preserve=mode,ownership "$notes/new" "$file" && sync -f . || exit
case $(systemctl show -p ActiveState --value "$1") in
  inactive | failed) note put-settings ;;
  *) fail "$1 was started meanwhile, and may have read the previous file" ;;
esac

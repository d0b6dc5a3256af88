# $1 is the node, $2 the action. The file has two lines: the holder ($3) and the lock record ($4). `take` reads the plan
# from stdin, as one line. `delete` notes the end of the outage, because an unreachable machine keeps its lock.
umask 077; directory=/var/lib/rabbitctl/locks; file=$directory/$1; plan=$file+plan
ended=/var/lib/rabbitctl/ended-outages-$1; end="ended ${3%% *}"
show() { [ ! -e "$1" ] || cat "$1"; }
keep() { sync "$1.new" && mv -f "$1.new" "$1"; }
other_ends() { show "$ended" | { grep -vxF "$end" || [ $? = 1 ]; }; }
[ "$2" != read ] || { show "$file" && show "$ended"; exit; }
[ "$2" != plan ] || { show "$plan"; exit; }
mkdir -p -m 755 /var/lib/rabbitctl && mkdir -p "$directory" && exec 9<"$directory" && flock -w 30 9 || exit 1
case $2 in
delete)
  [ ! -e "$file" ] || { { other_ends && printf '%s\n' "$end"; } >"$ended.new" && keep "$ended"; }
  exec rm -f "$file" "$plan" "$plan.new" ;;
take)
  cat >"$plan.new" && [ "$(wc -l <"$plan.new")" -eq 1 ] && keep "$plan" || exit 1
  [ ! -e "$ended" ] || { other_ends >"$ended.new" && keep "$ended"; } || exit 1 ;;
esac
[ "$2" = take ] || [ "$(show "$file" | head -1)" = "$3" ] || { show "$file"; exit 75; }
printf '%s\n' "$3" "$4" >"$file.new" && keep "$file"

# Runs a node tool for any command that does not change plugins. find-tool.sh describes the arguments.
. machines/broker/scripts/find-tool.sh
# Since 4.0, add_user and similar commands read stdin only if they have no options. The node name and long names then
# come from the tool's defaults or from variables, which sudo passes only with SETENV.
first=; [ "$1" != --longnames ] || { first=$1; shift; }
if [ "$tool$1" = rabbitmqctl--node ] && grep -q maybe_noinput "$path"; then
  case $3:$#:$4 in
  add_user:4:* | add_user:5:--pre-hashed-password | change_password:4:* | authenticate_user:4:* | eval:3: | hash_password:3: | import_definitions:3:)
    node=$2 long=$first first=; shift 2 ;;
  add_user:*:-* | authenticate_user:6:--f* | change_password:6:--f* | authenticate_user:5:-- | change_password:5:--) cannot no-password-beside-options ;;
  esac
fi
set -- $first "$@"
[ -z "$node" ] || plugins=
if [ -n "$node" ] && [ -n "$packaged" ]; then
  host=$(hostname -s)
  [ -n "$long" ] && grep -qs '^[^#]*USE_LONGNAME=.*true' $conf && long= host=$(hostname -f 2>/dev/null)
  grep -qsx "[^#]*NODENAME=[\"']*${node}[\"']*" $conf && node=
  [ "$node" = "rabbit@$host" ] && ! grep -qs '^[^#]*NODENAME=' $conf && node=
fi
[ -z "$node" ] || { RABBITMQ_NODENAME=$node; export RABBITMQ_NODENAME; }
[ -z "$long" ] || { RABBITMQ_USE_LONGNAME=true; export RABBITMQ_USE_LONGNAME; }
. machines/broker/scripts/start-tool.sh

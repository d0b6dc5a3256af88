# Starts the tool that find-tool.sh has found: a packaged tool as the user rabbitmq, any other as the login user.
. ssh/scripts/become-rabbitmq.sh
start() { [ -z "$check" ] || exit 0; exec "$@"; }
[ -z "$plugins" ] || set -- --plugins-dir "$plugins" "$@"
[ "$mode" = plain ] || [ "$(id -un)" = rabbitmq ] && start "$path" "$@"
if [ "$(id -u)" = 0 ]; then
  [ -z "$check" ] || exit 0
  become_rabbitmq "$path" "$@"
fi
command -v sudo >/dev/null 2>&1 || cannot sudo-missing
# A terminal has no separate stderr, so only a check can tell sudo's messages from the tool's. If sudo needs a password
# for some commands or does not list its permissions, only a short run of the tool is conclusive.
if [ -n "$check" ]; then
  { sudo -n -v && sudo -n -l -u rabbitmq -- "$path" "$@"; } >/dev/null 2>&1 && exit 0
  exec sudo -n -u rabbitmq -- "$path" --version
fi
sudo_prints -u rabbitmq && sudo_marked rabbitmq env -u SUDO_COMMAND ${long:+RABBITMQ_USE_LONGNAME=true} ${node:+"RABBITMQ_NODENAME=$node"} "$path" "$@"
prepare_sudo rabbitmq "$path"
[ -z "$long$node" ] || exec_sudo -u rabbitmq ${long:+RABBITMQ_USE_LONGNAME=true} ${node:+"RABBITMQ_NODENAME=$node"} "$path" "$@"
# sudo copies the arguments to SUDO_COMMAND, and the 3.8 tools crash on a variable with a character beyond Latin-1.
# For such arguments, `env` removes the variable, provided that sudo allows both the tool and `env`.
if printf %s "$*" | LC_ALL=C grep -q "$(printf '[\304-\364]')" && readlink -f "$path" | grep -q 'rabbitmq_server-3\.'; then
  { sudo -n -l -u rabbitmq -- "$path" "$@" && sudo -n -l -u rabbitmq -- env && sudo -n -u rabbitmq -- env true; } </dev/null >/dev/null 2>&1 &&
    exec_sudo -u rabbitmq -- env -u SUDO_COMMAND "$path" "$@"
fi
exec_sudo -u rabbitmq -- "$path" "$@"

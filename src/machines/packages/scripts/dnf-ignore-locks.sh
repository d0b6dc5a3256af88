# Ignores version locks, which are meant for system-wide upgrades. They are a plugin in dnf 4 and ordinary excludes in
# dnf 5.
. machines/packages/scripts/dnf-locks.sh
LC_ALL=C.UTF-8; export LC_ALL
unlocked=--disableplugin=versionlock
case $(dnf --version 2>/dev/null | head -n 1) in
dnf5*) locks | grep -Eq '"(rabbitmq-server"|(esl-)?erlang)' && unlocked='--setopt=disable_excludes=*' || unlocked= ;;
esac

# Writes stdin, which has no secret, to the file $1. A node that boots meanwhile reads all of it or none.
. machines/broker/scripts/enter-directory.sh
umask 022
enter "${1%/*}" || { echo "the directory of $1 cannot be entered" >&2; exit 1; }
rm -f ./.rabbitctl-new && (set -C && cat >./.rabbitctl-new) && sync ./.rabbitctl-new || exit
mv -f -T ./.rabbitctl-new "./${1##*/}" && sync .

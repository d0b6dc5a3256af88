import { script } from '../../ssh/script.ts';
import { preventStart } from './package-manager.ts';

/**
 * Retries a command for five minutes while another process holds a lock: apt waits only for dpkg's lock, apt-mark and
 * dpkg for none. stderr goes through a file, because a started service would keep a pipe open.
 */
export const retryFunction = `
retry_locked() {
  end=$(($(date +%s) + 300)); errors=$(mktemp) || return
  while :; do
    "$@" 2>"$errors" && code=0 || code=$?
    cat "$errors" >&2
    if [ $code = 0 ] || [ "$(date +%s)" -ge $end ] || ! grep -Eq '^(E:|dpkg: error:).*lock' "$errors"; then
      rm -f "$errors"; return $code
    fi
    sleep 5
  done
}
`;

/** $1 is the package. Prints dpkg's RabbitMQ and Erlang packages, and when their files were last installed. */
export const installedScript = `
dpkg-query -W -f 'package \${db:Status-Want} \${db:Status-Status} \${Package} \${Version}\\n' "$1" 'erlang*' esl-erlang 2>/dev/null
echo "at $(stat -c %Y "/var/lib/dpkg/info/$1.list" 2>/dev/null)"
cd /var/lib/dpkg/info && stat -c 'list %n %Y' erlang*.list esl-erlang*.list 2>/dev/null
`;

/**
 * Runs apt-get with the arguments after $1. Unless $1 is empty, it prefers that version for every Erlang package: the
 * first matching pin counts, and this file is read first.
 */
export const preferErlangFunction = `
apt_with_erlang() (
  version=$1; shift
  [ -n "$version" ] || exec apt-get "$@"
  pins=$(mktemp) || exit
  trap 'rm -f "$pins"' EXIT
  trap 'exit 143' HUP INT TERM
  printf 'Package: erlang* esl-erlang\\nPin: version %s\\nPin-Priority: 30000\\n\\n' "$version" >"$pins" || exit
  eval "$(apt-config shell own Dir::Etc::Preferences/f)"
  [ ! -r "$own" ] || cat "$own" >>"$pins"
  apt-get -o Dir::Etc::Preferences="$pins" "$@"
)
`;

/** $1 is Erlang's package version or empty, the rest PACKAGE=VERSION. Simulates the installation without locks or root. */
export const simulateScript = `${preferErlangFunction}
LC_ALL=C.UTF-8; export LC_ALL
erlang=$1; shift
apt_with_erlang "$erlang" --simulate --no-install-recommends --allow-change-held-packages install "$@"
`;

const archivedFunction = script('machines/packages/scripts/apt-archived.sh');

const useStagedFiles = script('machines/packages/scripts/apt-use-staged.sh');

export const stageScript = script('machines/packages/scripts/apt-stage.sh');

/**
 * First completes an interrupted earlier attempt. Keeps changed configuration files, and restores the hold and auto
 * marks that `apt-get install` removes.
 */
export const installFunction = `${retryFunction}${preventStart}${archivedFunction}
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
install() {
  held=$(apt-mark showhold) && automatic=$(apt-mark showauto $names) || return
  retry_locked dpkg --configure -a --force-confdef --force-confold
  retry_locked apt-get --yes --quiet --no-install-recommends --allow-change-held-packages -o DPkg::Lock::Timeout=300 \\
    -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install "$@" && done=0 || done=$?
  [ -z "$held" ] || retry_locked apt-mark hold $held >/dev/null
  [ -z "$automatic" ] || retry_locked apt-mark auto $automatic >/dev/null
  return $done
}
`;

/**
 * $1 is the unit, the rest PACKAGE=VERSION. Installs the staged packages without downloading, even if refreshed lists no
 * longer have them.
 */
export const installScript = `${installFunction}
nothing_starts "$1" || exit
shift
${useStagedFiles}
install --no-download "$@"
`;

/** $1 is the unit, the rest PACKAGE=VERSION. A file in the archives works even if no repository has that version any more. */
export const restoreScript = `${installFunction}
nothing_starts "$1" || exit
shift
names=
for package; do
  shift
  name=\${package%%=*} version=\${package#*=}
  [ "$(dpkg-query -W -f '\${db:Status-Status} \${Version}' "$name" 2>/dev/null)" != "installed $version" ] || continue
  file=$(archived "$package")
  set -- "$@" "\${file:-$package}"
  names="$names $name"
done
install --allow-downgrades "$@"
`;

/** $1 is `hold` or `unhold`, $2 the package. */
export const holdScript = `${retryFunction}
retry_locked apt-mark "$1" "$2"
`;

export const unpackScript = script('machines/packages/scripts/apt-unpack.sh');

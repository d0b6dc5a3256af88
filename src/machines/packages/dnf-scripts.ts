import { script } from '../../ssh/script.ts';

const locksFunction = script('machines/packages/scripts/dnf-locks.sh');

/** $1 is the package. Prints rpm's RabbitMQ and Erlang packages with their install times, then the version locks. */
export const installedScript = `${locksFunction}
rpm -qa --queryformat 'package %{NAME} %{VERSION}-%{RELEASE} %{INSTALLTIME}\\n' "$1" 'erlang*' 'esl-erlang*' || exit
locks
exit 0
`;

/** $1 is the package, the rest are options. Prints the installed and all available versions as VERSION-RELEASE. */
export const versionsScript = `
package=$1; shift
rpm -qa --queryformat 'installed %{VERSION}-%{RELEASE}\\n' "$package"
exec dnf "$@" repoquery --available --queryformat '%{version}-%{release}\\n' "$package"
`;

const ignoreLocks = script('machines/packages/scripts/dnf-ignore-locks.sh');

/** Prints every available version of the Erlang packages. */
export const erlangOffersScript = `${ignoreLocks}
exec dnf $unlocked repoquery --available --queryformat 'offer %{name} %{version}-%{release}\\n' 'erlang*' 'esl-erlang*'
`;

/**
 * Takes PACKAGE-VERSION words. Prints the transaction table, then the installed packages. `--assumeno` exits with 1,
 * like a failure.
 */
export const simulateScript = `${ignoreLocks}
rpm -q "$@" >/dev/null 2>&1 && exit
dnf --assumeno $unlocked install "$@" && code=0 || code=$?
rpm -qa --queryformat 'was %{NAME} %{VERSION}-%{RELEASE}\\n'
exit $code
`;

/** Takes PACKAGE-VERSION words. Also fetches the installed versions for a rollback, and prints `gone PACKAGE` if that fails. */
export const stageScript = `${ignoreLocks}
download() { verb=$1; shift; dnf --assumeyes $unlocked --setopt=keepcache=1 $verb --downloadonly "$@"; }
if rpm -q "$@" >/dev/null 2>&1; then
  download reinstall "$@"
  exit
fi
download install "$@" || exit
for present in $(rpm -qa --queryformat '%{NAME}-%{VERSION}-%{RELEASE} ' rabbitmq-server 'erlang*' 'esl-erlang*'); do
  download reinstall "$present" >/dev/null 2>&1 || echo "gone \${present%-*-*}"
done
exit 0
`;

const installFunction = script('machines/packages/scripts/dnf-install.sh');

/**
 * $1 is the unit, the rest PACKAGE-VERSION. Downloads nothing. Reinstalls them if all are present, as after a
 * failed scriptlet.
 */
export const installScript = `${installFunction}
nothing_starts "$1" || exit
shift
rpm -q "$@" >/dev/null 2>&1 && verb=reinstall || verb=install
install --cacheonly $verb "$@"
`;

/**
 * $1 is the unit, the rest PACKAGE-VERSION. Removes conflicting packages. Uses the cache if it is complete, otherwise a
 * repository.
 */
export const restoreScript = `${installFunction}
nothing_starts "$1" || exit
shift
install --cacheonly install --allowerasing "$@" && exit
rpm -q "$@" >/dev/null 2>&1 && exit 1
install install --allowerasing "$@"
`;

/** $1 is `hold` or `unhold`, $2 the package. `hold` locks the installed version. */
export const holdScript = `${locksFunction}
LC_ALL=C.UTF-8; export LC_ALL
if locks | grep -q "$2"; then
  versionlock delete "$2" || exit
fi
[ "$1" = unhold ] || versionlock add "$2"
`;

/**
 * $1 is RabbitMQ's version, the rest PACKAGE-VERSION. Only for a trial's copy of the machine: installs them there
 * without any package script.
 */
export const unpackScript = `${ignoreLocks}
cd /rabbitctl-trial || exit
server=rabbitmq-server-$1; shift
exec dnf --assumeyes --quiet $unlocked --setopt=tsflags=noscripts,notriggers,nodocs,nocontexts install "$server" "$@"
`;

import { preventStart } from './package-manager.js';

/**
 * Retries a command for five minutes while another process holds a lock: apt waits only for dpkg's lock, apt-mark and
 * dpkg for none. stderr goes through a file, because a started service would keep a pipe open.
 */
const retryFunction = `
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

/** Prints the path of PACKAGE=VERSION in apt's archives, if it is there. */
const archivedFunction = `
archived() {
  eval "$(apt-config shell archives Dir::Cache::archives/d)"
  for file in "\${archives%/}/\${1%%=*}_$(echo "\${1#*=}" | sed 's/:/%3a/g')"_*.deb; do [ ! -e "$file" ] || echo "$file"; done
}
`;

/** Replaces each argument PACKAGE=VERSION that the lists no longer have with its staged file. Sets `names` and `unlisted`. */
const useStagedFiles = `
names= unlisted=
for package; do names="$names \${package%%=*}"; done
listed=$(apt-cache show $names 2>/dev/null | awk '/^Package: / { name = $2 } /^Version: / { print name "=" $2 }')
for package; do
  shift; file=
  echo "$listed" | grep -qxF -- "$package" || { file=$(archived "$package"); unlisted=1; }
  set -- "$@" "\${file:-$package}"
done
`;

/**
 * Takes PACKAGE=VERSION words. `apt-get download` needs no lock, works while dpkg is interrupted, and also copies from file
 * repositories. Before apt 3 it keeps their file names, so files are renamed to the names that `install --no-download`
 * looks for. Also fetches the installed versions for a rollback, if a repository still has them. A package already
 * staged with its dependencies is accepted even if refreshed lists no longer have it.
 */
export const stageScript = `${archivedFunction}
staged() {
  ${useStagedFiles}
  [ -n "$unlisted" ] || return
  apt-get --yes --quiet --download-only --no-download --no-install-recommends --allow-change-held-packages \\
    -o Debug::NoLocking=true install "$@" >/dev/null 2>&1
}
! staged "$@" || exit 0
fetch() {
  : >"$before" && apt-get --quiet download "$@" || return
  find . -maxdepth 1 -name '*.deb' -cnewer "$before" | while read -r file; do
    name=$(dpkg-deb --show --showformat='\${Package}_\${Version}_\${Architecture}.deb' "$file" | sed 's/:/%3a/g')
    [ "$file" = "./$name" ] || mv -f "$file" "$name"
  done
}
before=$(mktemp) || exit
trap 'rm -f "$before"' EXIT
changes=$(apt-get --simulate --no-install-recommends --allow-change-held-packages install "$@") || { echo "$changes"; exit 100; }
new=$(echo "$changes" | sed -n 's/^Inst \\([^ ]*\\) .*(\\([^ ]*\\) .*/\\1=\\2/p')
old=$(echo "$changes" | sed -n 's/^Inst \\([^ ]*\\) \\[\\([^]]*\\)\\].*/\\1=\\2/p')
eval "$(apt-config shell archives Dir::Cache::archives/d)"
mkdir -p "$archives/partial" && cd "$archives" || exit
[ -z "$new" ] || fetch $new || exit
for package in $old; do fetch "$package" >/dev/null 2>&1; done
exit 0
`;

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

/**
 * $1 is RabbitMQ's version, the rest PACKAGE=VERSION. Only for a trial's copy of the machine: replaces the files that
 * an installation would replace, but runs no package script and keeps /etc. Downloads the packages that are not staged.
 */
export const unpackScript = `${archivedFunction}
set -e
cd /rabbitctl-trial
mkdir packages
cd packages
server=rabbitmq-server=$1; shift
changes=$(apt-get -o Dir::Cache::pkgcache= --simulate --no-install-recommends --allow-change-held-packages install "$server" "$@")
missing=
for package in $(echo "$changes" | sed -n 's/^Inst \\([^ ]*\\) [^(]*(\\([^ ]*\\) .*/\\1=\\2/p'); do
  file=$(archived "$package")
  if [ -n "$file" ]; then ln -s "$file" .; else missing="$missing $package"; fi
done
[ -z "$missing" ] || apt-get -o Dir::Cache::pkgcache= -qq download $missing
old=$(echo "$changes" | sed -nE 's/^(Inst|Remv) (rabbitmq-server|erlang[^ ]*|esl-erlang) \\[.*/\\2/p')
# Directories that hold other files stay, as with dpkg.
[ -z "$old" ] || dpkg-query -L $old | grep -E '^/usr/lib/(erlang|rabbitmq)/' | sort -ru | xargs -d '\\n' rm -df 2>/dev/null || true
for file in *.deb; do
  [ -e "$file" ] || continue
  dpkg-deb --fsys-tarfile "$file" >files.tar
  tar -xf files.tar -C / --keep-directory-symlink --no-overwrite-dir --anchored --exclude=./etc --exclude=./var --exclude=./usr/share/doc
  rm "$file" files.tar
done
`;

import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { becomeRabbitmq, wrapAsRabbitmq } from '../../ssh/sudo.ts';
import { dropInDirectory, runScript, startBlock } from './machine.ts';
import { type Reference, referencesIn } from './settings-text.ts';

/** A path on a machine. Only a `file` has content: a private key never leaves its machine. */
export interface FileEntry {
  readonly kind: 'file' | 'key' | 'large' | 'unreadable' | 'directory' | 'empty-directory';
  /** Octal. */
  readonly mode: string;
  /** One character per byte, so that every encoding survives. It may hold secrets. */
  readonly content: string;
}

export type Files = ReadonlyMap<string, FileEntry>;

export const environmentFile = '/etc/rabbitmq/rabbitmq-env.conf';
export const pluginsFile = '/etc/rabbitmq/enabled_plugins';

/** True for a file that the broker or its unit reads although no setting names it. */
export const isMainFile = (path: string): boolean =>
  /^\/etc\/rabbitmq\/(rabbitmq(-env)?\.conf|(advanced|rabbitmq)\.config|enabled_plugins|conf\.d\/.*\.conf)$/.test(
    path,
  ) || path.startsWith(`${dropInDirectory}/`);

/** Lists the paths in a file's content. */
const referencesOf = (content: string): readonly Reference[] => referencesIn(Buffer.from(content, 'latin1').toString());

/**
 * Reads the main files, the paths in `more`, and every path that their settings name. Read a member as rabbitmq: that
 * user can edit the settings, and must not gain access to other files by naming them. Throws like `runScript`.
 */
export async function readFiles(
  member: QueryableMember,
  user: 'root' | 'rabbitmq',
  more: readonly string[] = [],
): Promise<Files> {
  const files = new Map<string, FileEntry>();
  const asked = new Set<string>();
  const script = user === 'root' ? readScript : wrapAsRabbitmq(readScript);
  let paths = more;
  do {
    for (const path of paths) asked.add(path);
    for (const line of (await runScript(member, 'cannot read its configuration', script, paths)).split('\n')) {
      const [, kind, mode = '', content = '', path] = /^(\S+) (\d+) (\S*) (.+)$/.exec(line) ?? [];
      if (path === undefined || path === startBlock) continue;
      files.set(path, { kind: kind as FileEntry['kind'], mode, content: atob(content) });
    }
    paths = reachableFrom(files).flatMap(({ path }) => (asked.has(path) || files.has(path) ? [] : path));
  } while (paths.length > 0);
  return files;
}

/** Lists the main files and the paths that they lead to, each once. */
export function reachableFrom(files: Files): readonly Reference[] {
  const found = new Map<string, Reference['role']>(
    [...files.keys()].filter(isMainFile).map((path) => [path, 'settings']),
  );
  for (const [path, role] of found) {
    for (const next of role === 'settings' ? referencesOf(files.get(path)?.content ?? '') : []) {
      if (!found.has(next.path) || next.role === 'data' || next.role === 'identity') found.set(next.path, next.role);
    }
  }
  return [...found].map(([path, role]) => ({ path, role }));
}

/** Prints the mode for a copy. New directories are open to all, so a file from a closed one must protect itself. */
export const copyModeFunction = `
copy_mode() {
  mode=$(stat -Lc %a "$1") above=$(readlink -f "$1")
  while above=\${above%/*}; [ -n "$above" ]; do
    case $(stat -c %a "$above") in *[0246]) mode=\${mode%?}0 ;; esac
  done
  echo "$mode"
}
`;

const readScript = `${copyModeFunction}
for path in /etc/rabbitmq/rabbitmq.conf /etc/rabbitmq/rabbitmq.config /etc/rabbitmq/advanced.config ${environmentFile} \\
  ${pluginsFile} /etc/rabbitmq/conf.d/*.conf ${dropInDirectory}/*.conf "$@"; do
  [ -e "$path" ] || continue
  content=
  if [ -d "$path" ]; then
    if [ -n "$(ls -A "$path/" 2>&1 | grep -vxF lost+found)" ]; then kind=directory; else kind=empty-directory; fi
  elif [ ! -f "$path" ]; then continue
  elif [ ! -r "$path" ]; then kind=unreadable
  elif [ "$(stat -Lc %s "$path")" -gt 8388608 ]; then kind=large
  elif grep -qa 'PRIVATE KEY-----' "$path" || printf %s "$path" | grep -qE '\\.(key|p12|pfx|jks)$|key\\.der$'; then kind=key
  else kind=file; content=$(base64 -w0 "$path") || exit; fi
  printf '%s %s %s %s\\n' "$kind" "$(copy_mode "$path")" "$content" "$path"
done
`;

/** A change to one path of the joining machine. `keep` only gives the user rabbitmq read access. */
export type FileAction =
  | { readonly action: 'write'; readonly path: string; readonly file: FileEntry }
  | { readonly action: 'keep' | 'directory'; readonly path: string };

/** Applies the actions. The content travels on stdin. Throws like `runScript`. */
export async function applyFiles(member: QueryableMember, actions: readonly FileAction[]): Promise<void> {
  for (const each of actions) {
    const { mode, content } = each.action === 'write' ? each.file : { mode: '', content: '' };
    const input = Buffer.from(content, 'latin1');
    const args = [each.action, each.path, mode.slice(-3), String(input.length)];
    await runScript(member, `cannot set up ${each.path}`, applyScript, args, { input });
  }
}

/**
 * Takes a path, a mode and the size, which shows whether a lost connection cut the content short. Replaces only a
 * rabbitmq-env.conf without settings. Must contain no single quote.
 */
export const writeScript = `
if [ -L "$1" ] || { [ -e "$1" ] && { [ "$1" != ${environmentFile} ] || grep -qE "^[[:space:]]*[^#[:space:]]" "$1"; }; }; then
  echo "A link or file is already there, and rabbitctl does not replace it. Give it the right content, or remove it." >&2; exit 1
fi
mkdir -p "$(dirname "$1")" && new=$(mktemp "$1.XXXXXX") || exit
cat >"$new" && [ "$(stat -c %s "$new")" = "$3" ] && chmod "$2" "$new" && sync "$new" && mv -fT "$new" "$1" || { rm -f "$new"; exit 1; }
`;

// Writes as rabbitmq wherever that user can write.
const applyScript = `${becomeRabbitmq}
action=$1 path=$2 mode=$3 size=$4
umask 022
as_rabbitmq() { (become_rabbitmq "$@"); }
is_plain() { [ "$(readlink -m "$path")" = "$path" ]; }
require() { as_rabbitmq test "$1" "$path" || { echo "The user rabbitmq cannot $2 it. Correct its permissions and those of its directories." >&2; exit 1; }; }
parent=$(dirname "$path"); while [ ! -d "$parent" ]; do parent=$(dirname "$parent"); done
as=; ! as_rabbitmq test -w "$parent" || as=as_rabbitmq
case $action in
directory)
  $as mkdir -p "$path" || exit
  as_rabbitmq test -w "$path" || [ -n "$(ls -A "$path" | grep -vxF lost+found)" ] || { is_plain && chown -h rabbitmq: "$path"; }
  require -w 'write to'; exit ;;
write)
  $as sh -c '${writeScript}' sh "$path" "$mode" "$size" || exit ;;
esac
as_rabbitmq test -r "$path" || { is_plain && [ "$(stat -c %g "$path")" = 0 ] && chgrp -h rabbitmq "$path" && chmod g+r "$path"; }
require -r read
`;

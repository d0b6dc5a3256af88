import { posix } from 'node:path';
import { hostOf, shortHost } from '../../config/addresses.ts';
import { type InstallTarget, matchingAddress, withoutPrefix } from './machine.ts';

// These functions work on the text of rabbitmq.conf, Erlang terms, shell variables and systemd drop-ins alike.

export interface AdaptedText {
  readonly text: string;
  /** Line numbers. Values are never reported, because they may be secrets. */
  readonly changed: readonly number[];
  /** Lines that were copied unchanged, although they may apply only to the member. */
  readonly doubtful: readonly number[];
  /** Lines with an address of the member for which the joining machine has no counterpart. */
  readonly unmatched: readonly number[];
}

/**
 * Replaces a member's names and addresses with those of the joining node. `others` is the same file on the other
 * members: a line that all members share is not specific to one. Without others, the name of the setting decides.
 */
export function adaptText(
  text: string,
  from: InstallTarget,
  to: InstallTarget,
  others: readonly string[],
): AdaptedText {
  const { pattern, replacements } = identities(from, to);
  const otherLines = others.map((other) => new Set(other.split('\n').map(withoutSpace)));
  const [changed, doubtful, unmatched] = [new Set<number>(), new Set<number>(), new Set<number>()];
  const lines = text.split('\n');
  const adapted = lines.map((line, index) => {
    if (isComment(line) || (others.length > 0 && otherLines.every((set) => set.has(withoutSpace(line))))) return line;
    const result = line.replace(pattern, (word: string, at: number) => {
      const key = keyAt(lines, index, at);
      const before = line.slice(0, at);
      const isName = /^\s*[\w.]*$/.test(before) || /^rabbit(mq)?$/.test(word);
      if (isName || isLiteral(key) || /^cluster_(formation|nodes?|name)/.test(key)) return word;
      const isOwn = others.length > 0 || isNodeSpecific(key) || /(^|[\s="'])\/[^\s"']*$/.test(before);
      const replacement = isOwn ? replacements.get(word) : undefined;
      (isOwn ? (replacement === undefined ? unmatched : changed) : doubtful).add(index + 1);
      return replacement ?? word;
    });
    if (result === line && /advertised_(tls_)?host|node_tags/.test(line)) doubtful.add(index + 1);
    return result;
  });
  return { text: adapted.join('\n'), changed: [...changed], doubtful: [...doubtful], unmatched: [...unmatched] };
}

/** Returns the path that a member's file has on the joining machine: `/etc/tls/mq1.pem` becomes `/etc/tls/mq4.pem`. */
export const adaptPath = (path: string, from: InstallTarget, to: InstallTarget): string =>
  adaptText(path, from, to, []).text;

function identities(from: InstallTarget, to: InstallTarget) {
  const [host, newHost] = [hostOf(from.node), hostOf(to.node)];
  const replacements = new Map<string, string | undefined>([
    [from.hostname, to.hostname],
    [shortHost(host), shortHost(newHost)],
    [host, newHost],
    [from.node, to.node],
  ]);
  for (const address of from.addresses.map(withoutPrefix)) {
    const match = matchingAddress(address, from, to);
    // Erlang writes an address as {10,0,0,1}.
    for (const mark of ['.', ',', ', ']) replacements.set(address.replaceAll('.', mark), match?.replaceAll('.', mark));
  }
  const words = [...replacements.keys()]
    .filter((word) => word !== '' && word !== 'localhost')
    .toSorted((one, other) => other.length - one.length)
    .map(RegExp.escape);
  return { replacements, pattern: new RegExp(`(?<![A-Za-z0-9])(?:${words.join('|')})(?![A-Za-z0-9])`, 'g') };
}

/** Returns the name of the setting before a position: `key =`, `{key,` or `-key`. Erlang terms may span lines. */
function keyAt(lines: readonly string[], index: number, column: number): string {
  const confKey = /^\s*([a-z][\w.-]*)\s*=(?!>)/.exec(lines[index] ?? '')?.[1];
  if (confKey !== undefined) return confKey;
  const before = [...lines.slice(Math.max(0, index - 10), index), lines[index]?.slice(0, column) ?? ''];
  const text = before.filter((line) => !isComment(line)).join('\n');
  const names = [
    ...text
      .slice(-2000)
      .matchAll(/\b(\w+)\s*=|\{\s*([a-z]\w*)\s*,|[\s"']-(?:(?:kernel|ssl_dist_opt|mnesia|ra) )?(\w+)(?= )/g),
  ];
  return names.at(-1)?.slice(1).find(Boolean) ?? '';
}

/** Settings that say where this node listens or what it is called. */
export const isNodeSpecific = (key: string): boolean =>
  /nodename|listeners|advertised|interface|(\b|_)ip(\b|_)|epmd_address|^hostname$/i.test(key) &&
  !key.includes('syslog');

/** Settings whose value is neither a path nor a host, whatever it looks like. */
const isLiteral = (key: string): boolean =>
  /(pass|password|passphrase|secret|token|cookie|vhost|path_prefix|ws_path|^PATH|^HOME)$/i.test(key);

const isComment = (line: string): boolean => /^\s*([#%;](?!\{)|$)/.test(line);
const withoutSpace = (line: string): string => line.replace(/\s+/g, '');

/** The lines that have an effect, in a form for comparison. */
export const effectiveLines = (text: string): readonly string[] =>
  text.split('\n').flatMap((line) => (isComment(line) ? [] : withoutSpace(line)));

/**
 * A path in the settings. The broker reads `settings` and `input`, proves its identity with `identity`, and writes to
 * the directories `data` and `output`. A `variable` path is known only to the broker.
 */
export interface Reference {
  readonly path: string;
  readonly role: 'settings' | 'input' | 'identity' | 'data' | 'output' | 'variable';
}

/** Lists the absolute paths in the settings. */
export function referencesIn(text: string): readonly Reference[] {
  const lines = text.split('\n');
  return lines.flatMap((line, index) => {
    if (isComment(line)) return [];
    const paths = /(?<=")\/[^"\\]+(?=")|(?<=')\/[^']+(?=')|(?<=[\s="]|=-)\/[^\s"'\\]+/g;
    return [...line.replace(/\s[#%].*/, '').matchAll(paths)].flatMap((match) => {
      const key = /^\s*(\.|source|include) /.test(line) ? 'include' : keyAt(lines, index, match.index);
      const values = /PLUGINS_DIR/.test(key) ? match[0].split(':') : [match[0]];
      return isLiteral(key) ? [] : values.flatMap((path) => classify(key, posix.resolve('/', path)));
    });
  });
}

function classify(key: string, path: string): readonly Reference[] {
  if (/^\/(dev|proc|sys|usr\/lib\/(erlang|rabbitmq))\//.test(path) || path === '/') return [];
  if (/[$`*]/.test(path)) return [{ path, role: 'variable' }];
  if (/(MNESIA|QUORUM|STREAM)_(BASE|DIR)|data_dir|^dir$/.test(key)) return [{ path, role: 'data' }];
  if (/^log\.dir|LOG_BASE|log_root|EXPAND_DIR/.test(key)) return [{ path, role: 'output' }];
  if (/^log\.(?!syslog).*file$|LOGS?$|PID_FILE|CRASH_DUMP|FLAGS_FILE/.test(key) || path.endsWith('.log')) {
    return [{ path: posix.dirname(path), role: 'output' }];
  }
  if (/(?<!ca)certfile|keyfile/.test(key)) return [{ path, role: 'identity' }];
  if (/CONFIG_FILE$/.test(key)) return ['', '.conf', '.config'].map((end) => ({ path: path + end, role: 'settings' }));
  return [{ path, role: /include|optfile|EnvironmentFile|ENV_FILE|PLUGINS_FILE/.test(key) ? 'settings' : 'input' }];
}

/** Returns rabbitmq-env.conf with the node's name, unless the machine's host name already leads to that name. */
export function withNodeName(text: string, { node, hostname }: InstallTarget): string {
  const setting = /^[ \t]*(?:export +)?(?:RABBITMQ_)?NODENAME=(\S*).*\n?/gm;
  const current = [...text.matchAll(setting)].at(-1)?.[1]?.replace(/["']/g, '') ?? 'rabbit';
  const isNamed = current === node || `${current}@${shortHost(hostname)}` === node;
  const needsLongNames = hostOf(node).includes('.') && !/^[^#\n]*USE_LONGNAME=["']?true/m.test(text);
  const added = `${isNamed ? '' : `NODENAME=${node}\n`}${needsLongNames ? 'USE_LONGNAME=true\n' : ''}`;
  if (added === '') return text;
  return (isNamed ? text : text.replace(setting, '')).replace(/([^\n])$/, '$1\n') + added;
}

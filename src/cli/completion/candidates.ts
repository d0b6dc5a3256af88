import { liveNames } from '../../cluster/live-names.ts';
import { thisMachine } from '../../config/addresses.ts';
import { type Config, readConfig } from '../../config/config-file.ts';
import type { SettingsFlags } from '../../config/flags-and-env.ts';
import { resolveSettings } from '../../config/settings.ts';
import { visible } from '../../format/visible.ts';
import type { CliProcess } from '../process/process.ts';
import { invokedTool } from '../process/program.ts';
import type { CompletionSource } from './sources.ts';

/** A completion candidate: the whole word, including the typed prefix. */
export interface Candidate {
  readonly word: string;
  readonly description?: string;
}

export interface Candidates {
  readonly found: readonly Candidate[];
  /** Leaves path completion to the shell, which does it better. */
  readonly files?: 'files' | 'directories';
}

export const noCandidates: Candidates = { found: [] };

/** Returns the candidates with the typed prefix, except those with invisible or control characters. */
export const matchPrefix = (typed: string, words: Iterable<string>): Candidates => ({
  found: [...new Set(words)]
    .filter((word) => word.startsWith(typed) && visible(word) === word)
    .map((word) => ({ word })),
});

/** An unfinished command line, parsed leniently because it may not be valid yet. */
export interface PartialLine {
  readonly words: readonly string[];
  /** Option values by name; empty for a switch. */
  readonly flags: ReadonlyMap<string, string>;
  /** The option whose value comes next. */
  readonly pending?: string;
  /** True once options have ended: after `--` or the first verbatim argument. */
  readonly onlyWords: boolean;
}

interface CompletionContext {
  readonly parsed: PartialLine;
  readonly proc: CliProcess;
  /** List items that are already on the command line. */
  readonly taken: readonly string[];
}

/** Returns a source's candidates that start with `typed`. In a comma-separated list, completes the last item. */
export async function findCandidates(
  source: CompletionSource,
  typed: string,
  context: CompletionContext,
): Promise<Candidates> {
  if (source.from === 'nowhere') return noCandidates;
  if (source.from === 'names') return matchPrefix(typed, await namesFor(source.kind, typed, context));
  if (source.from === 'keys') {
    const before = /^.*[{,]\s*(?=(?:"[\w-]*)?$)/s.exec(typed)?.[0];
    const unused = source.keys.filter((key) => before !== undefined && !before.includes(`"${key}"`));
    return matchPrefix(
      typed,
      unused.map((key) => `${before}"${key}":`),
    );
  }
  if (source.from === 'directories') return { found: [], files: source.from };
  if (source.from === 'files') {
    // A broken config file must not prevent file completion.
    const names = source.or === undefined ? [] : await namesFor(source.or, typed, context).catch(() => []);
    return { ...matchPrefix(typed, names), files: source.from };
  }
  const comma = typed.lastIndexOf(',') + 1;
  const earlier = typed.slice(0, comma);
  const unused = source.words.filter((word) => !context.taken.includes(word));
  return matchPrefix(
    typed,
    unused.map((word) => `${earlier}${word}`),
  );
}

async function namesFor(
  kind: Extract<CompletionSource, { from: 'names' }>['kind'],
  typed: string,
  { parsed, proc }: CompletionContext,
): Promise<readonly string[]> {
  const flags = settingsFlags(parsed.flags);
  const config = await readConfig(flags, proc.env);
  if (kind === 'cluster') return [...config.clusters.keys()];
  const comma = kind === 'node' ? typed.lastIndexOf(',') + 1 : 0;
  // Do not query the node whose name is being completed.
  const { node: _, ...others } = flags;
  const settings = resolveSettings({
    flags: kind === 'node' ? others : flags,
    env: proc.env,
    config,
    machine: proc.machine ?? (await thisMachine(false)),
  });
  const vhost = parsed.flags.get('vhost') ?? (invokedTool() ? undefined : settings.vhost?.value) ?? '/';
  const wanted = { kind, vhost, beginning: typed.slice(comma) };
  const live = await liveNames(wanted, settings, proc.env, () => refreshInBackground(proc.env));
  if (kind !== 'node') return live;
  return [...configuredNodes(config, flags), ...live].map((node) => `${typed.slice(0, comma)}${node}`);
}

/** Returns the configured nodes of the named cluster, or else of all clusters. */
function configuredNodes({ clusters }: Config, { cluster }: SettingsFlags): readonly string[] {
  const entries = [...clusters.values()].filter(({ name }) => cluster === undefined || name === cluster);
  return entries.flatMap(({ nodes }) => nodes);
}

function settingsFlags(flags: ReadonlyMap<string, string>): SettingsFlags {
  const values = ['node', 'cluster', 'config', 'url', 'username', 'password-file', 'token-file', 'ssh', 'ca', 'cert'];
  const entries = [...values, 'key', 'server-name'].flatMap((name) => {
    const value = flags.get(name);
    return value === undefined || value === '' ? [] : [[name, value.replace(/^~(?=\/)/, process.env.HOME ?? '~')]];
  });
  return { ...Object.fromEntries(entries), ...(flags.has('tunnel') && { tunnel: true }) };
}

/**
 * Reruns this completion in a detached process, under the same name and with more time. It caches its results for the
 * next TAB.
 */
export async function refreshInBackground(env: CliProcess['env']): Promise<void> {
  // Set only in a real rabbitctl process; tests run many completions in one process.
  if (env.RABBITCTL_PROGRAM === undefined) return;
  const { spawn } = await import('node:child_process');
  const { argv, argv0, execArgv, execPath, versions } = process;
  const [script = '', command = '', ...line] = argv.slice(1);
  // The command line may contain passwords. All users can see a process's arguments, but only its owner can see its
  // environment.
  const childEnv = { RABBITCTL_PATIENT: '1', RABBITCTL_LINE: JSON.stringify(line) };
  const words = versions.bun === undefined ? [...execArgv, script, command] : [command];
  spawn(execPath, words, { argv0, detached: true, windowsHide: true, stdio: 'ignore', env: { ...env, ...childEnv } })
    .on('error', () => {})
    .unref();
}

/** Returns the `__complete` arguments passed by `refreshInBackground`; empty if it did not start this process. */
export const inheritedArguments = ({ RABBITCTL_LINE: line = '[]' }: CliProcess['env']): readonly string[] =>
  JSON.parse(line);

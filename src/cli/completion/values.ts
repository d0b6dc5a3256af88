import { liveNames } from '../../cluster/live-names.js';
import type { Config } from '../../config/config.js';
import { readConfig } from '../../config/config-file.js';
import { thisMachine } from '../../config/machine.js';
import type { SettingsFlags } from '../../config/outer-layers.js';
import { resolveSettings } from '../../config/settings.js';
import type { CliProcess } from '../outside.js';
import { refreshInBackground } from './ask-later.js';
import { type Candidates, matchPrefix, noCandidates } from './candidates.js';
import type { PartialLine } from './given.js';
import type { CompletionSource } from './sources.js';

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
  { parsed, proc: outside }: CompletionContext,
): Promise<readonly string[]> {
  const flags = settingsFlags(parsed.flags);
  const config = await readConfig(flags, outside.env);
  if (kind === 'cluster') return [...config.clusters.keys()];
  const comma = kind === 'node' ? typed.lastIndexOf(',') + 1 : 0;
  const wanted = { kind, vhost: parsed.flags.get('vhost') ?? '/', beginning: typed.slice(comma) };
  // Do not query the node whose name is being completed.
  const { node: _, ...others } = flags;
  const settings = resolveSettings({
    flags: kind === 'node' ? others : flags,
    env: outside.env,
    config,
    machine: outside.machine ?? (await thisMachine(false)),
  });
  const live = await liveNames(wanted, settings, outside.env, () => refreshInBackground(outside.env));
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

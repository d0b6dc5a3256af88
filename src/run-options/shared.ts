import { resolve } from 'node:path';
import type { CommandTemplates } from '../machines/packages/command.ts';
import { redactArguments } from '../ssh/redact.ts';
import { isWindows } from '../system/platform.ts';
import { combined, definedFields, eachWith, option, setByOperation } from './declare.ts';
import { anyText, choice, count, type Given, nameList, onOff, program, seconds } from './flag-kinds.ts';

// The options that several operations have. The cluster stores all options but the programs, so no other may hold a secret.

/** Every plan stores these fields, whether its operation has the option or not. */
export const defaultOptions = {
  soak: 0,
  parallelStage: 5,
  timeouts: {},
  packages: 'auto',
  hold: false,
  coldBackup: false,
  overrides: [],
  featureFlags: 'ask',
  khepri: false,
} as const;

/** Default: all members. */
export const nodes = option('nodes', nameList('only these nodes, comma-separated'));

/** The nodes of an operation that takes them as arguments. */
export const namedNodes = combined({ flags: {}, store: (_, names) => names, json: 'texts' });

export const canary = option('canary', count('ask for confirmation after this many nodes'));

export const soak = option('soak', seconds('how long to watch each node before the next, such as 60 or 5m'));

export const syncMirrors = option(
  'sync-mirrors',
  onOff('up to 3.13: sync mirrors that do not sync automatically; each queue is blocked while it syncs'),
);

export const keepConnections = option(
  'keep-connections',
  onOff("do not close the connections of consumers that a node's stop has cancelled"),
);

export const syncCookie = option(
  'sync-cookie',
  onOff("copy the cluster's Erlang cookie to the joining node and restart it"),
);

/** The commands are those of the containers' engine and of Compose: `packages` is `command`, without `commands`. */
export const byEngine = setByOperation<true>('boolean');

/** An option that names a local file. Its path is stored as absolute, because a resume may run in another directory. */
export const localFile = <Name extends string>(name: Name, help: string) =>
  option(name, anyText(help), (path) => resolve(path));

export const backups = eachWith(
  { helpGroup: 'BACKUPS AND HOOKS' },
  {
    // By its drive, a stored path shows that it is from Windows.
    backupDir: option('backup-dir', anyText('directory for saved definitions and --cold-backup data'), (path) =>
      isWindows && path ? resolve(path) : path,
    ),
    coldBackup: option('cold-backup', onOff("also back up each stopped node's data directory")),
  },
);

/** A program of the operator's that a run calls. */
export interface Hook {
  readonly argv: readonly string[];
  readonly where: 'local' | 'node';
}

export const hookJson = { argv: 'texts', where: 'text' } as const;

const hookFlags = {
  'hook-before': program('program to run before each node; NODE and CLUSTER are set, a non-zero exit pauses the run'),
  'hook-after': program('like --hook-before, but after each node'),
  'hook-on': choice('where hooks run', ['local', 'node'], {
    default: 'local',
    belongsTo: ['hook-before', 'hook-after'],
  }),
};

const hook = (name: 'hook-before' | 'hook-after') =>
  combined({
    flags: hookFlags,
    store: ({ [name]: argv, 'hook-on': where = 'local' }): Hook | undefined => argv && { argv, where },
    json: hookJson,
    advise: ({ argv, where }) => ({ [name]: advisedProgram(argv), 'hook-on': where === 'node' && where }),
  });

export const hooks = eachWith(
  { helpGroup: 'BACKUPS AND HOOKS' },
  { hookBefore: hook('hook-before'), hookAfter: hook('hook-after') },
);

const helpGroup = 'YOUR OWN COMMANDS';

const commandFlags = {
  'stop-command': program('command to stop {node} if rabbitctl cannot, as in a container', { helpGroup }),
  'start-command': program('command to start {node}', { helpGroup }),
  'version-command': program('command to print the installed version', { helpGroup }),
  'commands-on': choice('where custom commands run', ['node', 'local'], {
    default: 'node',
    belongsTo: ['stop-command', 'start-command'],
    helpGroup,
  }),
};

/** Custom commands for a broker whose method cannot be detected, such as a container's main process. */
export const commands = combined({
  flags: commandFlags,
  store: storedCommands,
  json: { install: 'texts', stop: 'texts', start: 'texts', version: 'texts', stage: 'texts', where: 'text' },
  advise: ({ where, ...all }) => ({
    ...Object.fromEntries(Object.entries(all).map(([name, argv]) => [`${name}-command`, advisedProgram(argv)])),
    'commands-on': where === 'local' && where,
  }),
});

/** The same for an upgrade, which also installs packages. */
export const commandsWithInstall = {
  ...commands,
  flags: {
    ...commandFlags,
    'install-command': program('with --packages command: installs {version} on {host}'),
    'stage-command': program('command to download the packages in advance'),
  },
};

function storedCommands(
  given: Given<typeof commandFlags> & Partial<Record<'install-command' | 'stage-command', readonly string[]>>,
): CommandTemplates | undefined {
  const { 'stop-command': stop, 'start-command': start, 'version-command': version } = given;
  const { 'install-command': install, 'stage-command': stage, 'commands-on': where = 'node' } = given;
  return stop && start && version && { stop, start, version, ...definedFields({ install, stage }), where };
}

const advisedProgram = (argv: readonly string[]): string => JSON.stringify(redactArguments(argv));

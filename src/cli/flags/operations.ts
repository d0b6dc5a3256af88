import type { DeclaredOverrides } from '../../cluster/stored-runs/run-options.ts';
import { defaultTimeouts, type StateName } from '../../cluster/stored-runs/state-name.ts';
import { grouped } from './groups.ts';
import { flag, rabbitctlOnly, withAction, words } from './input.ts';
import { rollingFlags } from './rolling.ts';

/** `drain-node NODE`, `drain-node plan NODE`, `drain-node status`. */
export const nodeArguments = {
  node: withAction(words('the node; or plan NODE; or status, resume, abort, history [RUN]')),
} as const;

/** Options of every operation. */
export const runFlags = {
  progress: rollingFlags.progress,
  'state-timeout': rollingFlags['state-timeout'],
  accept: rollingFlags.accept,
  'take-over': rollingFlags['take-over'],
  'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
} as const;

/** `create-cluster NODE NODE`, `create-cluster status`. */
export const clusterArguments = {
  node: withAction(
    words('the nodes (the others join the first); or plan NODE…; or status, resume, abort, history [RUN]'),
  ),
} as const;

/** `replace-node OLD NEW`, `replace-node plan OLD NEW`, `replace-node status`. */
export const replaceArguments = {
  node: withAction(words('the old node and the new one; or plan OLD NEW; or status, resume, abort, history [RUN]')),
} as const;

export const shardedQueueArguments = {
  name: withAction(words('name of the sharded queue; or plan NAME; or status, resume, abort, history [RUN]')),
} as const;

/** `backup DIRECTORY`, `backup plan DIRECTORY`, `backup status`. */
export const backupArguments = {
  directory: withAction(words('a new local directory; or plan DIRECTORY; or status, resume, abort, history [RUN]')),
} as const;

/** `restore DIRECTORY`, `restore plan DIRECTORY`, `restore status`. */
export const restoreArguments = {
  directory: withAction(words('the backup directory; or plan DIRECTORY; or status, resume, abort, history [RUN]')),
} as const;

/** The states whose time grows with the size of a cluster. */
const slowStates = [
  'await-sync',
  'await-catchup',
  'drain',
  'move-out',
  'await-empty-shards',
  'put-data',
  'stop',
] as const;

/** `--state-timeout`, with one of the operation's own states as its example. */
export function timeoutFlag({ states }: { readonly states: readonly StateName[] }) {
  const state = [...slowStates, ...states].find((each) => states.includes(each)) ?? 'release';
  const description = `time limit of a step in seconds, such as ${state}=${2 * defaultTimeouts[state]}; separate several with commas`;
  return { 'state-timeout': { ...runFlags['state-timeout'], description } };
}

/** The `--allow-…` options that an operation declares. */
export const overrideFlags = ({ overrides }: { readonly overrides: DeclaredOverrides }): object =>
  grouped(
    'OVERRIDES',
    Object.fromEntries(Object.entries(overrides).map(([name, help]) => [`allow-${name}`, rabbitctlOnly(flag(help))])),
  );

/** Options of a command that only starts a run. */
export const newRunFlags = {
  progress: runFlags.progress,
  'state-timeout': runFlags['state-timeout'],
  'detailed-exit-codes': runFlags['detailed-exit-codes'],
} as const;

import { resolve } from 'node:path';
import { combined, eachWith, option } from './declare.ts';
import { onOff } from './flag-kinds.ts';
import { commands, hooks, keepConnections, nodes, soak, syncMirrors } from './shared.ts';

const backupDir = combined({ flags: {}, store: (_, [directory = '']) => resolve(directory), json: 'text' });

export const backupOptions = {
  backupDir,
  coldBackup: option('cold', onOff('include the data directories: stop, copy and start one node at a time')),
  withSecrets: option('with-secrets', onOff('include private keys and the Erlang cookie')),
  ...eachWith({ belongsTo: ['cold'] }, { soak, ...hooks, syncMirrors, keepConnections }),
  commands,
};

const restoreParts = ['definitions', 'configuration', 'data'] as const;

/** A part of a backup. */
export type RestorePart = (typeof restoreParts)[number];

export const restoreOptions = {
  backupDir,
  restores: combined({
    flags: {
      definitions: onOff('import the definitions into a running cluster'),
      configuration: onOff("write each node's configuration files; they apply at its next start"),
      data: onOff("restore each node's data while all nodes are stopped, and make their cookies equal"),
    },
    store: (given): readonly RestorePart[] => restoreParts.filter((part) => given[part]),
    json: 'texts',
  }),
  omitLinks: option(
    'omit-links',
    onOff('with --definitions: omit shovels and federation upstreams, as for a test copy'),
  ),
  nodes,
};

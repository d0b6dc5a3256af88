import { combined, option, setByOperation } from './declare.ts';
import { anyText, choice, nameList, onOff, program, version } from './flag-kinds.ts';
import {
  backups,
  byEngine,
  canary,
  commands,
  type Hook,
  hookJson,
  hooks,
  keepConnections,
  localFile,
  namedNodes,
  nodes,
  soak,
  syncCookie,
  syncMirrors,
} from './shared.ts';

// The options of the operations that stop, start, add and remove nodes.

const forEachRestart = { soak, ...backups, ...hooks, syncMirrors, keepConnections, commands, byEngine };

const put = localFile('put', 'local file to roll out: rabbitmq.conf, advanced.config, or NAME.conf for conf.d');

export const rollingRestartOptions = {
  nodes,
  ifNeeded: option('if-needed', onOff('skip nodes on which nothing has changed since the broker started')),
  put,
  hookStopped: combined({
    flags: {
      'hook-stopped': program(
        "program to run as root on each node's machine while its broker is down; the packages of RabbitMQ and Erlang are on hold meanwhile",
      ),
    },
    store: ({ 'hook-stopped': argv }): Hook | undefined => argv && { argv, where: 'node' },
    json: hookJson,
  }),
  reboot: option('reboot', onOff("reboot each node's machine while its broker is down")),
  trial: combined({
    flags: {
      ...put.flags,
      trial: onOff('first boot each node in isolation with its settings on disk; --put always does this'),
      'skip-trial': onOff('with --put: skip the trial boot', { belongsTo: ['put'] }),
    },
    store: (given): boolean | undefined =>
      given.trial || (given.put !== undefined && !given['skip-trial']) || undefined,
    json: 'boolean',
  }),
  canary,
  ...forEachRestart,
};

export const restartNodeOptions = { nodes: namedNodes, ...forEachRestart };

export const drainNodeOptions = { nodes: namedNodes };

export const stopClusterOptions = { commands, backupDir: backups.backupDir };

export const startClusterOptions = { commands };

const install = option(
  'install',
  onOff("set up a bare Debian machine with the members' packages and settings; adds replicas"),
);

export const addNodeOptions = {
  nodes: namedNodes,
  install,
  ram: option('ram', onOff('join as a RAM node (before RabbitMQ 4.3, without Khepri)')),
  syncCookie,
  withReplicas: combined({
    flags: {
      ...install.flags,
      'with-replicas': onOff('give the node a replica of each quorum queue and stream; a terminal prompts for this'),
    },
    store: (given): boolean | undefined => given['with-replicas'] || given.install || undefined,
    json: 'boolean',
  }),
  commands,
};

export const removeNodeOptions = { nodes: namedNodes, keepConnections, commands };

export const replaceNodeOptions = { nodes: namedNodes, syncCookie, keepConnections, commands };

export const repairNodeOptions = {
  nodes: namedNodes,
  gone: option(
    'gone',
    nameList('the members that are gone for good, comma-separated: the node becomes a cluster of one'),
  ),
  syncCookie,
  keepConnections,
  /** The diagnosis. Absent with `gone`, and if the node needs no repair. */
  repair: setByOperation<Repair>({
    cause: 'text',
    remedy: 'text',
    message: 'text',
    evidence: 'texts',
    inPlace: 'boolean',
  }),
};

/** The diagnosis that a repair was planned for (`Incident`). */
export interface Repair {
  readonly cause: string;
  readonly remedy: 'start' | 'restart' | 'rejoin' | 'rebuild-dead' | 'rebuild-all';
  readonly message: string;
  readonly evidence: readonly string[];
  /** The node joins again while its broker's process keeps running, as in a container. */
  readonly inPlace?: true;
}

export const createClusterOptions = {
  nodes: namedNodes,
  install: option(
    'install',
    onOff('install RabbitMQ on bare Debian machines, and create the user that you log in with'),
  ),
  installVersion: option(
    'install-version',
    version('RabbitMQ or package version for --install; default: the choice of apt'),
  ),
  erlang: option('erlang', version('Erlang version for --install, such as 27; default: one that RabbitMQ supports')),
  syncCookie,
  clusterName: option('name', anyText('name of the new cluster')),
  definitions: localFile('definitions', 'local definitions file to import'),
  admin: option(
    'admin',
    anyText('administrator to create; the password is read from a prompt or the first line of stdin'),
  ),
  adminPasswordFile: localFile('admin-password-file', 'local file with the administrator password'),
  guest: option(
    'guest',
    choice('what to do with the user guest', ['keep', 'delete', 'change-password'], { default: 'keep' }),
    (guest) => (guest === 'keep' ? undefined : guest),
  ),
  guestPasswordFile: localFile('guest-password-file', "local file with guest's new password; prompts if omitted"),
  commands,
};

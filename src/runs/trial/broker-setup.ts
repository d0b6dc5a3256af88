import { posix } from 'node:path';
import { CheckFailed } from '../../errors.ts';
import type { Host } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { commandToType } from '../../text/advice.ts';

/** How the machine starts a node's broker. */
export interface BrokerSetup {
  /** Empty if the broker is down. */
  readonly pid: string;
  /** The path of rabbitmq-server. */
  readonly server: string;
  readonly user: string;
  /** Empty for the user's own group. */
  readonly group: string;
  readonly groups: readonly string[];
  readonly directory: string;
  /** May hold secrets. */
  readonly environment: Readonly<Record<string, string>>;
  /** Options of prlimit. */
  readonly limits: readonly string[];
  /** The broker may listen on ports below 1024. */
  readonly lowPorts: boolean;
  /** The log files that the broker has open. */
  readonly logs: readonly string[];
  readonly availableKb: number;
  /** How many other brokers run on the machine, outside containers and trials. */
  readonly neighbours: number;
}

export const packagedServer = '/usr/lib/rabbitmq/bin/rabbitmq-server';

/**
 * Reads the setup from the broker's unit, which the next start will use. If a custom script or a user starts the
 * broker, reads it from the process. Throws CheckFailed if neither is possible, and the errors of `runAsRoot`.
 */
export async function readBrokerSetup(host: Host, node: string, signal: AbortSignal): Promise<BrokerSetup> {
  const instead = `Only root can isolate a trial boot. Without root, restart one node and see whether it starts: ${commandToType('restart-node', [node])}`;
  const { stdout } = await runAsRoot(host, ['sh', '-c', setupScript, 'rabbitctl', node], {
    deadline: 120_000,
    signal,
    instead,
  });
  const sections = parseSections(stdout);
  const text = (name: string) => sections.get(name)?.trim() ?? '';
  if (text('runner') === 'container') throw new CheckFailed('the broker runs in a container');
  const unit = toVariables(text('unit').split('\n'));
  const running = toVariables(text('environ').split('\0'));
  const unitServer = /path=(\S*\/rabbitmq-server) /.exec(unit.ExecStart ?? '')?.[1];
  const plugins = running.ERL_LIBS?.split(':')[0];
  const server = unitServer ?? (plugins && posix.join(plugins, '../sbin/rabbitmq-server'));
  if (!server)
    throw new CheckFailed(
      `${host.name} has neither a running broker nor a systemd unit that shows how ${node} is started`,
    );
  const [user = '', , , , , home = ''] = text('account').split(':');
  const ofUnit = {
    HOME: home,
    USER: user,
    LOGNAME: user,
    ...(running.CREDENTIALS_DIRECTORY !== undefined && { CREDENTIALS_DIRECTORY: running.CREDENTIALS_DIRECTORY }),
    ...parseAssignments(text('manager')),
    ...parseAssignments(unit.Environment ?? ''),
    ...parseEnvironmentFile(text('files')),
  };
  const ofProcess = Object.fromEntries(Object.entries(running).filter(([name]) => !setAtStart.test(name)));
  return {
    pid: text('pid'),
    user,
    group: unit.Group ?? '',
    groups: unit.SupplementaryGroups?.match(/\S+/g) ?? [],
    server: /^\/usr\/(sbin|lib\/rabbitmq)\//.test(server) ? packagedServer : server,
    directory: /\/.*/.exec(unit.WorkingDirectory ?? '')?.[0] ?? (text('directory') || '/'),
    environment: unitServer === undefined ? ofProcess : ofUnit,
    limits: unitServer === undefined ? text('limits').split('\n').filter(Boolean) : limitsOf(unit),
    lowPorts: /cap_net_bind_service/.test(unit.AmbientCapabilities ?? '') || text('ports') !== '',
    logs: text('logs').split('\n').filter(Boolean),
    availableKb: Number(text('memory')),
    neighbours: Number(text('neighbours')),
  };
}

/** Variables that systemd, the shell and the start scripts set for one process and one version. */
const setAtStart = /^(ERL_LIBS|ROOTDIR|BINDIR|EMU|PROGNAME|NOTIFY_SOCKET|PWD|E?UID|PPID|SHELLOPTS|BASHOPTS)$/;

/** Omits NPROC, which would count the threads of the serving broker too. */
const limitsOf = (unit: Readonly<Record<string, string>>): readonly string[] =>
  ['NOFILE', 'AS', 'DATA', 'STACK', 'FSIZE', 'MEMLOCK'].flatMap((name) => {
    const hard = unit[`Limit${name}`];
    const soft = unit[`Limit${name}Soft`] ?? hard;
    return hard === undefined ? [] : [`--${name.toLowerCase()}=${soft}:${hard}`.replaceAll('infinity', 'unlimited')];
  });

const setupScript = script('runs/trial/scripts/broker-setup.sh');

type Variables = Readonly<Record<string, string>>;

/** Prints named texts as `NAME BASE64` lines, the format in which they travel to and from the trial's scripts. */
export const printSections = (sections: Variables): string =>
  Object.entries(sections)
    .map(([name, text]) => `${name} ${Buffer.from(text).toString('base64')}\n`)
    .join('');

/** Reads `NAME BASE64` lines, and skips empty ones. */
export function parseSections(text: string): ReadonlyMap<string, string> {
  const rows = text.split('\n').flatMap((line) => (line === '' ? [] : [line.split(' ')]));
  return new Map(rows.map(([name = '', content = '']) => [name, Buffer.from(content, 'base64').toString()]));
}

/** Reads `NAME=VALUE` entries, and skips those whose name a shell cannot export. */
const toVariables = (entries: readonly string[]): Variables =>
  Object.fromEntries(
    entries.flatMap((entry) => {
      const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(entry) ?? [];
      return name === undefined ? [] : [[name, value]];
    }),
  );

/** Reads variables as systemctl prints them: `A=1 "B=two words" C=$'two\nlines'`. */
export function parseAssignments(text: string): Variables {
  const words = text.match(/(?:"(?:[^"\\]|\\.)*"|\$'(?:[^'\\]|\\.)*'|\S)+/gs) ?? [];
  const unquote = (_: string, double?: string, single?: string) =>
    (double ?? single ?? '').replace(/\\(.)/gs, (_, letter: string) => controls[letter] ?? letter);
  return toVariables(words.map((word) => word.replace(/"((?:[^"\\]|\\.)*)"|\$'((?:[^'\\]|\\.)*)'/gs, unquote)));
}

const controls: Variables = { n: '\n', t: '\t', r: '\r' };

/** Reads an EnvironmentFile of systemd. Unlike a shell, systemd expands nothing, and keeps blanks inside a bare value. */
export function parseEnvironmentFile(text: string): Variables {
  const pattern = /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)"|((?:[^\n\\]|\\.)*))/gms;
  const escaped = (_: string, letter: string) => (letter === '\n' ? '' : letter);
  return toVariables(
    [...text.matchAll(pattern)].map(([, name, single, double, bare = '']) => {
      const value = single ?? double?.replace(/\\(["\\`$\n])/g, escaped) ?? bare.trimEnd().replace(/\\(.)/gs, escaped);
      return `${name}=${value}`;
    }),
  );
}

import { createHash } from 'node:crypto';
import { refusalsScript } from '../../../src/checks/applications/read-refusals.ts';
import { asKeeperScript, probeScript } from '../../../src/machines/broker/broker-scripts.ts';
import { stopScript } from '../../../src/machines/broker/broker-service.ts';
import { pluginChangeScript, toolScript } from '../../../src/machines/broker/tool-script.ts';
import { rabbitVersion } from '../../../src/machines/packages/package-manager.ts';
import { outageLockScript } from '../../../src/runs/lock/outage-lock.ts';
import type { Output } from '../../../src/ssh/host.ts';
import { awaitUnitScript } from '../../../src/ssh/launcher.ts';
import { asOwnerScript, asRabbitmqScript, asRootScript } from '../../../src/ssh/sudo.ts';
import { toolStops } from './invariants.ts';
import { beginJob, installer } from './jobs.ts';
import { stopBroker } from './machine.ts';
import { dataOf, machineFacts, probed, settingsOnDisk, shown } from './machine-answers.ts';
import { runOwnTool } from './own-tools.ts';
import { restartScripts } from './restart-work.ts';
import type { Begun } from './simulated-host.ts';
import type { SimulatedNode, World } from './world.ts';

export type Program = (
  world: World,
  node: SimulatedNode,
  words: readonly string[],
  input: string,
) => Begun | Partial<Output>;

/** Simulates the engine's scripts, each recognised by a unique line, and a few programs. */
export function run(world: World, node: SimulatedNode, argv: readonly string[], input = ''): Begun {
  const begun = program(argv)(world, node, wordsOf(argv), input);
  return 'ms' in begun ? begun : { ms: 0, output: () => begun };
}

function program(argv: readonly string[]): Program {
  const [name = '', , script = ''] = argv;
  if (name !== 'sh') return programs[name] ?? unknown(argv);
  if ([asRootScript, asRabbitmqScript, asOwnerScript, asKeeperScript].some((wrapper) => script.endsWith(wrapper)))
    return (world, node, words, input) => run(world, node, words, input);
  if (script.endsWith(toolScript) || script.endsWith(pluginChangeScript))
    return (world, node, [, tool = '', ...words], input) => runOwnTool(world, node, tool, words, input);
  const found = scripts.find(([line]) => script.includes(line));
  return found?.[1] ?? unknown(argv);
}

/** The positional parameters of a script, or the whole argv of a program. */
const wordsOf = (argv: readonly string[]): readonly string[] => (argv[0] === 'sh' ? argv.slice(4) : argv);

function unknown(argv: readonly string[]): never {
  throw new Error(`the simulation does not know this program: ${argv.join(' ')}`);
}

const done = {};

const cookieOf = ({ cookie }: SimulatedNode): string => `secret cookie ${cookie}`;

const scripts: readonly (readonly [string, Program])[] = [
  [
    refusalsScript,
    (world, node) => {
      const lines = world.loggedErrors(node);
      return lines ? { stdout: [`${world.timeline.now() / 1000} +0000`, ...lines].join('\n') } : { code: 66 };
    },
  ],
  ...restartScripts,
  [awaitUnitScript, (world, node, [, ...show]) => run(world, node, show)],
  [
    'rabbitctl-given-up-$1',
    (_world, node, [joined]) => {
      if (node.hasGivenUp === joined) node.hasGivenUp = undefined;
      return done;
    },
  ],
  [
    'exec systemd-run',
    (world, node, [unit = '', ...words]) => {
      beginJob(
        world,
        node,
        unit,
        words.map((word) => word.replaceAll('$$', '$')),
      );
      return done;
    },
  ],
  [
    'systemctl reset-failed "$1"; true',
    (world, node, [unit = '']) => {
      if (node.jobs.get(unit)?.state === 'running') world.violated(`${unit} is ended on ${node.name} while it runs`);
      node.jobs.delete(unit);
      return done;
    },
  ],
  [
    outageLockScript,
    (_world, node, [, action, holder, record], input) => {
      const stdout = node.outageLock ?? '';
      const { endedOutages = '', outagePlan = '' } = node;
      const end = `ended ${holder?.split(' ')[0]}\n`;
      if (action === 'read') return { stdout: stdout + endedOutages };
      if (action === 'plan') return { stdout: outagePlan };
      if (action !== 'renew') node.outagePlan = input;
      if (action === 'take') node.endedOutages = endedOutages.replace(end, '');
      if (action === 'delete' && stdout !== '') node.endedOutages = endedOutages + end;
      if (action === 'renew' && !stdout.startsWith(`${holder}\n`)) return { code: 75, stdout };
      node.outageLock = action === 'delete' ? undefined : `${holder}\n${record}\n`;
      return done;
    },
  ],
  [probeScript, (_world, node) => ({ stdout: probed(node) })],
  [
    stopScript,
    (world, node) => {
      toolStops(world, node, undefined);
      stopBroker(world, node);
      return { ms: node.broker === undefined ? 0 : 10_000, output: () => done };
    },
  ],
  [
    'echo "unknown $1"',
    (_world, node) => ({
      stdout: [
        `cookie ${createHash('sha256').update(cookieOf(node)).digest('hex')}`,
        'plugins [rabbitmq_management].',
        'port 25672',
        ...node.networkFaults,
        '',
      ].join('\n'),
    }),
  ],
  ['print_cookie || exit', (_world, node) => ({ stdout: cookieOf(node) })],
  [
    'chmod 400',
    (world, node) => {
      if (node.broker !== undefined) world.violated(`the cookie of ${node.name} changes under its broker`);
      node.cookie = 'one';
      return done;
    },
  ],
  [
    'rm -f -- "$mark"',
    (_world, node) => {
      node.restored = false;
      node.writtenAt = undefined;
      return done;
    },
  ],
  [
    'touch -- "$1/force_load"',
    (_world, node) => {
      node.isForced = true;
      return done;
    },
  ],
  [
    'rm -f -- "$1/force_load"',
    (_world, node) => {
      node.isForced = false;
      return done;
    },
  ],
  // A simulated node has no cluster id, so its diagnosis rests on the views.
  ['rabbitmq-cluster-id-', () => ({ stdout: 'directory /var/lib/rabbitmq/mnesia\n' })],
  ['nodes_running_at_shutdown', (world, node) => ({ stdout: dataOf(world, node) })],
  [
    'sync "$new"',
    (_world, node, _words, input) => {
      node.stopRecord = input;
      return done;
    },
  ],
  [
    'rm -f -- "$1"',
    (_world, node) => {
      node.stopRecord = undefined;
      return done;
    },
  ],
  ['mark()', () => ({ stdout: machineFacts })],
  ['echo "advanced ', (world) => ({ stdout: settingsOnDisk(world) })],
  [
    'exec tar "$@"',
    (world, node) => {
      if (node.broker !== undefined && world.timeline.now() - node.broker.startedAt * 1000 > 2000) {
        world.violated(`${node.name} is backed up while its broker runs`);
      }
      return { ms: 2000, output: () => ({ stdout: 'archive' }) };
    },
  ],
  ['Deprecated features: ', () => ({ stdout: '2026-01-01\n' })],
  ['journalctl -u "$service"', () => ({ stdout: 'BOOT FAILED\n' })],
  ['"$data_dir" -newermt', (_world, node) => ({ code: node.data === node.disk.version ? 1 : 0 })],
  [
    'touch -c -h -d "@$2"',
    (_world, node, [copy = '', time]) => {
      node.dataCopies.delete(copy);
      node.dataTime = Number(time);
      return done;
    },
  ],
  [
    'stat -c %Y -- "$1"',
    (_world, node, [copy = '', time = '']) => {
      const kept = node.dataCopies.get(copy);
      return { code: kept !== undefined && String(kept.time) !== time ? 0 : 1 };
    },
  ],
  ['test -d "$1"', (_world, node, [copy = '']) => ({ code: node.dataCopies.has(copy) ? 0 : 1 })],
  [
    'cp -a --reflink',
    (world, node, [copy = '']) => {
      const { data, dataTime: time } = node;
      if (!node.dataCopies.has(copy)) node.dataCopies.set(copy, { data, time, madeAt: world.timeline.now() });
      return done;
    },
  ],
  ['mv -T "$copy" "$data"', (world, node, [copy = '']) => putBack(world, node, copy)],
  [
    'rm -rf -- "$1"',
    (_world, node, [copy = '']) => {
      node.dataCopies.delete(copy);
      return done;
    },
  ],
];

function putBack(world: World, node: SimulatedNode, copy: string): Partial<Output> {
  const kept = node.dataCopies.get(copy);
  if (node.broker !== undefined) world.violated(`data is put back on ${node.name} while its broker runs`);
  if (node.hasBootedNew)
    world.violated(`data of before is put back on ${node.name}, which was up with the new version`);
  if (kept === undefined) return { code: 1 };
  if (node.upSince > kept.madeAt) world.violated(`data of before is put back on ${node.name}, which has served since`);
  node.dataAside.push(node.data);
  node.data = kept.data;
  node.dataCopies.delete(copy);
  return { stdout: `${copy}.before-${node.dataAside.length}\n` };
}

const programs: Readonly<Record<string, Program>> = {
  systemctl: (_world, node, [, verb, ...words]) =>
    verb === 'show' ? { stdout: shown(node, words.at(-1) ?? '') } : unknown(words),
  journalctl: (_world, node, words) => {
    const unit = words.find((word) => word.startsWith('_SYSTEMD_UNIT='))?.split('=')[1] ?? '';
    return { stdout: node.jobs.get(unit)?.output ?? '' };
  },
  env: (world, node) => ({
    ms: world.random.whole(0, 20) * 1000,
    output: () => ({ code: node.mishaps.delete('hook-fails') ? 1 : 0, stdout: 'hook\n' }),
  }),
  [installer]: (world, node, [, verb = '', ...words]) => packages(world, node, verb, words),
};

function packages(world: World, node: SimulatedNode, verb: string, [word]: readonly string[]): Begun | Partial<Output> {
  const { disk } = node;
  switch (verb) {
    case 'installed':
      return { stdout: JSON.stringify({ ...disk, rabbitmq: rabbitVersion(disk.version) }) };
    case 'stage':
      return {
        ms: world.random.whole(1, 8) * 1000,
        output: () => {
          if (node.mishaps.delete('stage-fails')) return { code: 100 };
          node.staged = word;
          return done;
        },
      };
    case 'hold':
      disk.held = word === 'true';
      return done;
    default:
      return unknown([verb]);
  }
}

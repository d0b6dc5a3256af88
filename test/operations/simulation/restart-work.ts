// The scripts of a restart that patches, reboots or reconfigures a machine.

import { settingsScript } from '../../../src/checks/survey/next-boot.ts';
import { addSettingsScript } from '../../../src/operations/rolling-restart/add-settings.ts';
import { hookScript, rebootScript } from '../../../src/operations/rolling-restart/patch-and-reboot.ts';
import {
  keepScript,
  putBackScript,
  putScript,
  readFilesScript,
} from '../../../src/operations/rolling-restart/put-settings.ts';
import { identityScript } from '../../../src/operations/rolling-restart/reboot-check.ts';
import { changesScript } from '../../../src/operations/rolling-restart/restart-reasons.ts';
import { endScript, prepareScript, readScript } from '../../../src/operations/rolling-restart/restart-record.ts';
import { printSections } from '../../../src/runs/trial/broker-setup.ts';
import { later, powerOff, powerOn } from './machine.ts';
import { settingsOnDisk } from './machine-answers.ts';
import type { Program } from './programs.ts';
import type { SimulatedNode, World } from './world.ts';

/** What these scripts see of a machine. It lasts through a reboot. */
export interface Machine {
  /** The files of the run's record. */
  readonly notes: Map<string, string>;
  /** The content of conf.d/50-limits.conf. */
  settings: string | undefined;
  /** The files that an upgrade adds while the broker runs, and when. */
  added?: readonly { readonly path: string; readonly content: string; readonly under: unknown }[];
  /** The broker process in which the relaxed check was turned on. */
  relaxedBroker?: unknown;
  /** The broker does not boot with this text in its settings. */
  refuses?: string;
  /** How often the hook has begun, and the run has rebooted the machine. */
  hooks: number;
  reboots: number;
  /** Runs at the end of the hook. */
  hookEffect?: () => void;
  onReboot: 'reboots' | 'refuses' | 'ignores' | 'stays off';
  /** What changes-since-start.sh prints after the start time. */
  changes: string;
  /** The address from which the login arrives. */
  client: string;
}

const machines = new WeakMap<SimulatedNode, Machine>();

export function machineOf(node: SimulatedNode): Machine {
  const machine = machines.get(node) ?? {
    ...{ notes: new Map(), settings: undefined, hooks: 0, reboots: 0 },
    ...{ onReboot: 'reboots' as const, changes: '', client: 'desk' },
  };
  machines.set(node, machine);
  return machine;
}

export function isRelaxed(node: SimulatedNode): boolean {
  const { settings, added = [], relaxedBroker } = machineOf(node);
  const atBoot = `${settings} ${added.map(({ under, content }) => (under === node.broker ? '' : content))}`;
  return relaxedBroker === node.broker || atBoot.includes('redeclaration = true');
}

const bootId = ({ name, life }: SimulatedNode) => `${name}-${life}`;

function writeSettings(world: World, node: SimulatedNode, content: string | undefined): void {
  const machine = machineOf(node);
  if (node.service === 'active') world.violated(`the settings of ${node.name} change under its broker`);
  machine.settings = content;
  if (machine.refuses !== undefined && content?.includes(machine.refuses)) node.mishaps.add('boot-fails');
  else node.mishaps.delete('boot-fails');
}

export const isHook = (argv: readonly string[]): boolean => argv[2] === hookScript;

export function runHook(world: World, node: SimulatedNode, end: (code: number, output?: string) => void): void {
  const machine = machineOf(node);
  if (machine.notes.has('hook-stopped')) return void end(0);
  if (node.broker !== undefined || !node.disk.held) world.violated(`the hook of ${node.name} runs unprotected`);
  node.masked = true;
  machine.hooks += 1;
  later(world, node, 30_000, () => {
    machine.hookEffect?.();
    if (node.mishaps.delete('hook-fails')) return end(100, 'E: Unable to fetch some archives');
    machine.notes.set('hook-stopped', '');
    end(0, '3 upgraded');
  });
}

const read: Program = (_world, node) => {
  const { notes } = machineOf(node);
  const asked = notes.get('reboot');
  const lines = [
    ...['prepared', 'hook-stopped', 'put-settings'].filter((name) => notes.has(name)),
    ...(!notes.has('kept') && (notes.has('old') || notes.has('no-old')) ? ['saved'] : []),
    `boot ${bootId(node)}`,
    ...(asked === undefined ? [] : [asked === bootId(node) ? 'asked' : 'reboot']),
    ...(notes.get('stopping') === bootId(node) ? ['stopping'] : []),
  ];
  return { stdout: `${lines.join('\n')}\n` };
};

const prepare: Program = (_world, node, [, , hold], input) => {
  const { notes } = machineOf(node);
  if (hold === 'hold' && !node.disk.held) notes.set('held', '');
  node.disk.held ||= hold === 'hold';
  notes.set('new', input).set('prepared', '');
  return {};
};

const keep: Program = (_world, node) => {
  machineOf(node).notes.set('kept', '');
  return {};
};

const end: Program = (_world, node) => {
  for (const name of ['prepared', 'new']) machineOf(node).notes.delete(name);
  if (machineOf(node).notes.delete('held')) node.disk.held = false;
  return {};
};

const reboot: Program = (world, node, [, , boot]) => {
  const machine = machineOf(node);
  if (boot !== bootId(node)) return {};
  if (node.broker !== undefined) world.violated(`${node.name} is rebooted while its broker runs`);
  if (machine.onReboot === 'refuses') return { code: 1, stderr: 'Operation inhibited by "backup"' };
  machine.notes.set('reboot', boot);
  if (machine.onReboot === 'ignores') return {};
  machine.notes.set('stopping', boot);
  later(world, node, 5000, () => {
    machine.reboots += 1;
    powerOff(world, node);
    if (machine.onReboot === 'reboots') world.timeline.after(90_000, () => powerOn(world, node));
  });
  return {};
};

const put: Program = (world, node) => {
  const { notes, settings } = machineOf(node);
  if (!notes.has('old') && !notes.has('no-old')) notes.set(settings === undefined ? 'no-old' : 'old', settings ?? '');
  writeSettings(world, node, notes.get('new'));
  notes.set('put-settings', '');
  return {};
};

const putBack: Program = (world, node) => {
  const { notes } = machineOf(node);
  if (notes.has('old') || notes.has('no-old')) writeSettings(world, node, notes.get('old'));
  for (const name of ['put-settings', 'old', 'no-old']) notes.delete(name);
  return {};
};

const settings: Program = (world, node) => {
  const { settings: content, added = [] } = machineOf(node);
  const file = `file:${Buffer.from('/etc/rabbitmq/conf.d/50-limits.conf').toString('base64')}`;
  return {
    stdout: settingsOnDisk(world, {
      ...(content !== undefined && { [file]: content }),
      ...Object.fromEntries(added.map(({ path, content }) => [`file:${btoa(path)}`, content])),
    }),
  };
};

const add: Program = (_world, node, [path = ''], content) => {
  const others = machineOf(node).added?.filter((file) => file.path !== path) ?? [];
  machineOf(node).added = [...others, { path, content, under: node.broker }];
  return {};
};

export const restartScripts: readonly (readonly [string, Program])[] = [
  [readScript, read],
  [prepareScript, prepare],
  [endScript, end],
  [rebootScript, reboot],
  [putScript, put],
  [addSettingsScript, add],
  [putBackScript, putBack],
  [keepScript, keep],
  [settingsScript, settings],
  [readFilesScript, (_world, node) => ({ stdout: printSections({ new: machineOf(node).notes.get('new') ?? '' }) })],
  [
    changesScript,
    (_world, node) => ({ stdout: `boot 1\nstart ${node.broker?.startedAt}\n${machineOf(node).changes}` }),
  ],
  [
    identityScript,
    (_world, node) => ({ stdout: `${bootId(node)}\n${machineOf(node).client}\n${node.name}\nbridge\n` }),
  ],
];

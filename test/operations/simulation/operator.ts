import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { CliError } from '../../../src/errors.ts';
import { survivorSpec } from '../../../src/operations/repair-node/spec.ts';
import { currentUpgradeKind } from '../../../src/operations/upgrade-via/upgrade-specs.ts';
import type { RunConsole } from '../../../src/runs/engine/engine.ts';
import type { OperationSpec } from '../../../src/runs/engine/operation-spec.ts';
import { withStoppedNode } from '../../../src/runs/lock/only-node.ts';
import type { RunEvent } from '../../../src/runs/records/event.ts';
import { programsOf } from '../../../src/runs/records/withheld-programs.ts';
import { abortRun } from '../../../src/runs/runner/abort-run.ts';
import { type ChangedOptions, nothingChanged } from '../../../src/runs/runner/changed-options.ts';
import { resumeRun } from '../../../src/runs/runner/resume-run.ts';
import { showPlan, startRun } from '../../../src/runs/runner/start-run.ts';
import { showStatus } from '../../../src/runs/runner/status.ts';
import { specs } from '../specs.ts';
import { type Fate, Killed, Life } from './life.ts';
import { setOwner } from './owner.ts';
import { simulatedCluster } from './simulated-cluster.ts';
import type { World } from './world.ts';

/** An operator's machine, with its local state. */
export interface Desk {
  readonly host: string;
  readonly stateDirectory: string;
}

export type Action = 'plan' | 'run' | 'status' | 'resume' | 'resume --take-over' | 'abort' | 'abort --take-over';

/** The result of one invocation: its exit code or error. */
export interface Ending {
  readonly desk: Desk;
  readonly action: Action;
  readonly code: number | undefined;
  readonly error: CliError | undefined;
  readonly killed: boolean;
  /** The text on stdout. */
  readonly printed: string;
}

export interface Use {
  readonly life: Life;
  readonly ending: Promise<Ending>;
}

let processes = 2 ** 28;

/** Invokes rabbitctl at one desk. Unexpected errors are defects and are rethrown. */
export function useTool(world: World, desk: Desk, action: Action, options: RunOptions, fate: Fate): Use {
  processes += 1;
  const owner = { user: 'ops', host: desk.host, pid: processes };
  const life = new Life(world.timeline, world.random.fork(`${action} ${world.revision}`), owner, fate);
  setOwner(owner);
  world.log(`${desk.host}: ${action} ${JSON.stringify(fate)}`);
  const printed: string[] = [];
  const console = {
    ...consoleAt(world, desk, life, specs[options.kind]),
    print: (text: string) => void printed.push(text),
  };
  const ending = ended(world, desk, action, act(console, action, options, fate.changed), life);
  return { life, ending: ending.then((end) => ({ ...end, printed: printed.join('') })) };
}

async function act(typed: RunConsole, action: Action, options: RunOptions, changed?: ChangedOptions): Promise<number> {
  const specOf = (kind: RunOptions['kind']) => ('gone' in options ? survivorSpec : specs[kind]);
  if (action === 'run') return startRun(typed, specOf(options.kind), options);
  if (action === 'plan') return showPlan(typed, specOf(options.kind), options, false);
  const console = { ...typed, cluster: await withStoppedNode(typed.cluster, typed.stateDirectory, typed.clock.now()) };
  const kind = options.kind === 'upgrade-via' ? await currentUpgradeKind(console) : options.kind;
  if (action === 'status') return showStatus(console, specOf(kind), false);
  const takeOver = action.endsWith('--take-over');
  const programs = Object.fromEntries(programsOf(options).map(({ option, argv }) => [option, argv]));
  const given = { ...nothingChanged, ...(takeOver && { programs }), ...changed };
  return (action.startsWith('resume') ? resumeRun : abortRun)(console, specOf(kind), takeOver, given);
}

async function ended(
  world: World,
  desk: Desk,
  action: Action,
  done: Promise<number>,
  life: Life,
): Promise<Omit<Ending, 'printed'>> {
  const { host } = desk;
  try {
    const code = await done;
    world.log(`${host}: ${action} ends with ${code}`);
    return { desk, action, code, error: undefined, killed: life.dead };
  } catch (error) {
    if (error instanceof Killed || life.dead) {
      world.log(`${host}: ${action} is killed`);
      return { desk, action, code: undefined, error: undefined, killed: true };
    }
    if (!(error instanceof CliError)) throw error;
    world.log(`${host}: ${action} fails: ${error.message}`);
    return { desk, action, code: undefined, error, killed: false };
  } finally {
    life.atWork = false;
    if (!life.dead && life.beating > 0) world.violated(`the heart of ${action} beats on after its end`);
    if (!life.dead) life.die();
  }
}

function consoleAt(world: World, desk: Desk, life: Life, spec: OperationSpec): RunConsole {
  const commands = { resume: 'resume', abort: 'abort', status: 'status' };
  const write = (text: string) => {
    logEvent(world, desk, text);
    checkDeclared(world, spec);
    life.onEvent(text);
  };
  const look = { colour: false, visible: (text: string) => text, shorten: (text: string) => text, commands };
  return {
    ...{ cluster: simulatedCluster(world, life), clock: life.clock, signal: life.interrupt.signal },
    ...{ stateDirectory: desk.stateDirectory, person: life.isPerson, renderer: 'ndjson', look },
    yes: life.hasYes,
    confirm: (question) => life.ask(() => life.answer(question)),
    readSecret: () => life.ask(() => 'a secret'),
    screen: { write, columns: () => 80, rows: () => 24 },
    print: () => {},
    printJson: () => {},
    detailedExitCodes: false,
  };
}

/** Every simulated run tests its spec: messages list only the declared states, and an advised override must exist. */
function checkDeclared(world: World, { kind, states, overrides }: OperationSpec): void {
  const event = world.events.at(-1);
  if (event?.event === 'state' && !states.includes(event.state))
    world.violated(`${kind} does not declare the state ${event.state}`);
  if (event?.event === 'verdict' && event.level === 'blocker' && event.override && !(event.override in overrides))
    world.violated(`${kind} does not declare the override ${event.override}`);
  if (event?.event !== 'ended') return;
  for (const [, advised = ''] of event.hint?.matchAll(/ --allow-(\S+) resume$/gm) ?? [])
    if (!(advised in overrides)) world.violated(`${kind} does not declare the override ${advised}`);
}

function logEvent(world: World, { host }: Desk, text: string): void {
  world.events.push(JSON.parse(text) as RunEvent);
  if (text.includes('"event":"waiting"') || text.includes('"event":"verdict"')) return;
  const { version: _, time: __, run: ___, ...event } = JSON.parse(text) as Record<string, unknown>;
  world.log(`${host}: ${JSON.stringify(event)}`);
}

/** A killed process leaves its local lock behind, with a dead pid. */
export function leaveDeadLocks({ stateDirectory }: Desk): void {
  const directory = join(stateDirectory, 'locks');
  mkdirSync(directory, { recursive: true });
  for (const file of ['simulated.lock', ...readdirSync(directory)]) {
    writeFileSync(join(directory, file), JSON.stringify({ pid: 2 ** 30, start: '1' }));
  }
}

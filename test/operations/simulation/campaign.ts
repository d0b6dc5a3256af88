import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { lockParameter, lockRecordOf } from '../../../src/cluster/stored-runs/lock-record.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { recordedRuns } from '../../../src/runs/records/journal.ts';
import { restartCrashedBrokers, scheduleFaults } from './faults.ts';
import { checkAborted, checkDone, checkJournal, type Held } from './final-checks.ts';
import type { Fate } from './life.ts';
import { type Action, type Desk, type Ending, leaveDeadLocks, useTool } from './operator.ts';
import { type Random, random } from './random.ts';
import { makeOptions, makeWorld } from './scenario.ts';
import { Timeline } from './timeline.ts';
import type { World } from './world.ts';

/** The result of one schedule. */
export interface Outcome {
  readonly violations: readonly string[];
  readonly story: readonly string[];
  /** The number of rabbitctl invocations until the run ended. */
  readonly uses: number;
  readonly endings: readonly string[];
}

interface Campaign {
  readonly world: World;
  readonly draw: Random;
  readonly desks: readonly [Desk, Desk];
  readonly options: RunOptions;
  /** The package holds before the run. */
  readonly held: Held;
  readonly endings: string[];
}

/** After the last fault, the run must end within this many invocations and ms (a node may boot slowly). */
const enough = { uses: (size: number) => 12 + size, ms: 20 * 60_000 };

/**
 * Runs one schedule, drawn from a seed: a cluster, its faults, and operators who run, resume, abort and take over until
 * the run ends. Their processes are killed, interrupted and disconnected. No other schedule may use `directory`.
 */
export async function campaign(seed: number, size: number, directory: string): Promise<Outcome> {
  const draw = random(seed);
  const timeline = new Timeline(Date.UTC(2026, 10, 25, 12));
  const world = makeWorld(timeline, draw, size);
  const desk = (host: string): Desk => ({ host, stateDirectory: join(directory, host) });
  const backups = join(directory, 'backups');
  mkdirSync(backups, { recursive: true });
  const options = makeOptions(world, draw, backups);
  world.restartOnly = options.kind === 'restart';
  const held = new Map(world.nodes.map(({ name, disk }) => [name, disk.held]));
  const state: Campaign = { world, draw, desks: [desk('one'), desk('other')], options, held, endings: [] };
  let over = false;
  const horizon = size * draw.whole(30, 200) * 1000;
  const count = draw.chance(0.1) ? 0 : draw.whole(1, Math.min(40, size * 4));
  scheduleFaults(world, draw.fork('faults'), count, horizon);
  restartCrashedBrokers(world, () => over);
  try {
    const uses = await untilDone(state, timeline.now() + horizon);
    return { violations: world.violations, story: world.story, uses, endings: state.endings };
  } catch (cause) {
    throw new Error(`RABBITCTL_SEED=${seed}, ${size} nodes, after:\n${world.story.slice(-30).join('\n')}`, { cause });
  } finally {
    over = true;
    rmSync(directory, { recursive: true, force: true });
  }
}

async function untilDone(state: Campaign, calmFrom: number): Promise<number> {
  const { world, draw } = state;
  let calmUses = 0;
  for (let uses = 1; ; uses += 1) {
    const calm = world.timeline.now() > calmFrom;
    if (calm) calmUses += 1;
    if (calmUses > enough.uses(world.nodes.length) && world.timeline.now() > calmFrom + enough.ms) {
      world.violated(`not done after ${calmUses} uses without a fault`);
      return uses;
    }
    const desk = draw.chance(0.8) ? state.desks[0] : state.desks[1];
    const ending = await use(state, desk, calm);
    state.endings.push(
      `${ending.action} ${ending.killed ? 'killed' : (ending.code ?? ending.error?.constructor.name)}`,
    );
    checkJournal(world, ending);
    if (ending.code === 76) checkAborted(world, state.options, state.held);
    if (world.violations.length > 0) return uses;
    if (ending.code === 0) {
      checkDone(world, state.options, state.held, calm);
      return uses;
    }
    await world.timeline.until(world.timeline.sleep(draw.whole(0, draw.pick([2, 30, 240])) * 1000));
  }
}

/** One invocation, or two at once: while the first has no network, another user takes the run over. */
async function use(state: Campaign, desk: Desk, calm: boolean): Promise<Ending> {
  const { world, draw, options } = state;
  const fate = calm ? {} : fateOf(draw, world.nodes.length);
  const action = actionOf(state, desk, calm);
  const first = useTool(world, desk, action, options, fate);
  const ending = endingOf(state, desk, first.ending);
  if (fate.cutAt === undefined) return world.timeline.until(ending);
  await world.timeline.until(Promise.race([first.life.cut, ending]));
  await world.timeline.until(world.timeline.sleep(draw.whole(0, 20) * 1000));
  if (!first.life.atWork) return world.timeline.until(ending);
  const other = state.desks[0] === desk ? state.desks[1] : state.desks[0];
  const second = useTool(world, other, 'resume --take-over', options, {});
  const [, took] = await world.timeline.until(Promise.all([ending, endingOf(state, other, second.ending)]));
  const answer = await ending;
  return answer.code === 0 ? answer : took;
}

async function endingOf(state: Campaign, desk: Desk, ending: Promise<Ending>): Promise<Ending> {
  const ended = await ending;
  if (ended.killed) leaveDeadLocks(desk);
  // A lock without a plan: rabbitctl reports that nothing was changed, and how to remove the lock.
  if (ended.error?.message.includes('before it changed anything')) state.world.parameters.delete(lockParameter);
  return ended;
}

function actionOf({ world, draw }: Campaign, desk: Desk, calm: boolean): Action {
  const lock = lockRecordOf(
    world.parameters.get(lockParameter),
    world.nodes.map(({ name }) => name),
  );
  const recorded = recordedRuns(desk.stateDirectory).at(-1);
  const open = recorded?.events.findLast(({ event }) => event === 'ended');
  const unfinished = recorded !== undefined && !(open?.event === 'ended' && open.outcome !== 'paused');
  if (lock === undefined && !unfinished) return 'run';
  const own = lock === undefined || (lock.owner.host === desk.host && recorded?.run === lock.run);
  const word = !calm && draw.chance(0.25) ? 'abort' : 'resume';
  if (lock === undefined && !draw.chance(0.5)) return 'run';
  return own && draw.chance(0.9) ? word : `${word} --take-over`;
}

function fateOf(draw: Random, size: number): Fate {
  const step = Math.floor(draw.next() ** 2 * size * 400) + 1;
  if (draw.chance(0.35)) return { killedAt: step };
  if (draw.chance(0.15)) return { interruptedAt: step };
  if (draw.chance(0.1)) return { cutAt: step, cutFor: draw.whole(5, 90) * 1000 };
  return {};
}

import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isUpgrade } from '../../../src/cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import type { RunEvent } from '../../../src/runs/records/event.ts';
import type { AnyOptions } from '../specs.ts';
import type { Fate } from './life.ts';
import { type Action, type Desk, type Ending, leaveDeadLocks, useTool } from './operator.ts';
import { makeQueues } from './queues.ts';
import { random } from './random.ts';
import { Timeline } from './timeline.ts';
import { World, type WorldShape } from './world.ts';

/** A cluster without random faults, and two operator machines (desks). */
export interface Scene {
  readonly world: World;
  /** All events so far. */
  readonly events: readonly RunEvent[];
  readonly one: Desk;
  readonly other: Desk;
  /** Invokes rabbitctl and advances time until it exits. */
  use(action: Action, fate?: Fate, desk?: Desk): Promise<Ending>;
  /** The same, with different options. */
  useWith(action: Action, options: Partial<AnyOptions>, fate?: Fate): Promise<Ending>;
  sleep(seconds: number): Promise<void>;
  end(): void;
}

export interface SceneOptions {
  readonly size?: number;
  readonly shape?: WorldShape;
  readonly options?: Partial<AnyOptions>;
}

export const patch: WorldShape = { old: '4.0.5-1', new: '4.0.9-1', khepri: false };
export const series: WorldShape = { old: '4.1.2-1', new: '4.2.3-1', khepri: true };

/** Opens a scene; `end` removes its files. */
export function openScene({ size = 3, shape = patch, options = {} }: SceneOptions = {}): Scene {
  const directory = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'rabbitctl-scene-'));
  const timeline = new Timeline(Date.UTC(2026, 10, 25, 12));
  const world = new World(timeline, random(1), shape, size);
  makeQueues(world, random(3));
  const desk = (host: string): Desk => ({ host, stateDirectory: join(directory, host) });
  const one = desk('one');
  const { kind = 'upgrade' } = options;
  const asked: RunOptions = {
    ...{
      kind,
      ...(isUpgrade(kind) && { target: shape.new }),
      soak: 0,
      parallelStage: 5,
      timeouts: {},
      packages: 'apt',
      hold: false,
    },
    ...{ coldBackup: false, overrides: ['unsupported-path'], featureFlags: 'leave', khepri: false },
    ...options,
  };
  world.restartOnly = !isUpgrade(asked.kind);
  world.mayStop =
    asked.kind === 'upgrade-all-at-once' || asked.kind === 'stop-cluster' || asked.kind === 'start-cluster';
  if (asked.kind === 'replace-node') world.mayLeave.add(asked.nodes?.[0] ?? '');
  if (asked.kind === 'remove-node') for (const name of asked.nodes ?? []) world.mayLeave.add(name);
  mkdirSync(directory, { recursive: true });
  const use = async (action: Action, what: RunOptions, fate: Fate, at: Desk) => {
    const ending = await timeline.until(useTool(world, at, action, what, fate).ending);
    if (ending.killed) leaveDeadLocks(at);
    return ending;
  };
  return {
    ...{ world, events: world.events, one, other: desk('other') },
    use: (action, fate = {}, at = one) => use(action, asked, fate, at),
    useWith: (action, more, fate = {}) => use(action, { ...asked, ...more }, fate, one),
    sleep: (seconds) => timeline.until(timeline.sleep(seconds * 1000)),
    end: () => rmSync(directory, { recursive: true, force: true }),
  };
}

/** The states of all nodes, in the order in which they were reached. */
export const statesOf = ({ world }: Scene): readonly string[] =>
  world.story.flatMap((line) => /"event":"state",.*"state":"([^"]+)"/.exec(line)?.[1] ?? []);

/** The last `ended` event in the log, or an empty string. */
export const endedOf = ({ world }: Scene): string =>
  world.story.findLast((line) => line.includes('"event":"ended"')) ?? '';

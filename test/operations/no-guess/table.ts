import { onTestFinished } from 'vitest';
import type { StateName } from '../../../src/cluster/stored-runs/state-name.ts';
import type { Output } from '../../../src/ssh/host.ts';
import { powerOff } from '../simulation/machine.ts';
import { type Program, run } from '../simulation/programs.ts';
import { endedOf, type Scene } from '../simulation/scene.ts';
import { ownScripts } from '../simulation/simulated-host.ts';
import type { SimulatedNode } from '../simulation/world.ts';

export const columns = {
  versions: 'members on different versions',
  silent: 'a member that does not answer',
  unread: 'a fact that could not be read',
  resumed: 'a resume after the cluster has changed',
} as const;

export type Column = keyof typeof columns;

/** A change, and either the words with which the step is refused, or why it is right to take the step. */
export type Cell<S> = readonly [what: string, change: (subject: S) => void, outcome: RegExp | { takenBecause: string }];

export interface Row<S> extends Readonly<Record<Column, readonly [Cell<S>, ...Cell<S>[]]>> {
  readonly step: string;
  readonly open: () => S | Promise<S>;
  /** Goes to the step, calls `change` after the plan or before the resume, and goes on. Returns what the operator reads. */
  readonly act: (subject: S, change: () => void, resumes: boolean) => Promise<string>;
  readonly isTaken: (subject: S) => boolean;
}

/** Hides a row's subject, so that all rows fit into one list. */
export const row = <S>(fields: Row<S>) => fields as unknown as Row<unknown>;

export const [mq1, mq2, mq3, mq4] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3', 'rabbit@mq4'] as const;

/** The cluster changes when the run first enters this state, or after it was killed there. */
export const inState =
  (state: StateName): Row<Scene>['act'] =>
  async (scene, change, resumes) => {
    let changes = resumes ? [] : [change];
    const once = () => {
      for (const one of changes) one();
      changes = [];
    };
    let ending = await scene.use('run', resumes ? { killedIn: state } : { meanwhile: { [state]: once } });
    if (ending.killed) {
      change();
      ending = await scene.use('resume --take-over');
    }
    const warnings = scene.events.flatMap((event) => (event.event === 'warning' ? [event.message] : []));
    return [...warnings, ending.error?.message ?? endedOf(scene)].join('\n');
  };

export function closing(scene: Scene): Scene {
  onTestFinished(scene.end);
  return scene;
}

export const runs =
  (name: string, version: string) =>
  ({ world }: Scene) => {
    const node = world.node(name);
    if (node.broker !== undefined) node.broker = { ...node.broker, package: version };
    node.disk.version = version;
    world.changed();
  };

export const losesPower =
  (name: string) =>
  ({ world }: Scene) =>
    powerOff(world, world.node(name));

/** A program with this text in its arguments ends with this output, on one node or on all. By default it fails. */
export const answers =
  (text: string, output: Partial<Output> = { code: 70 }, on?: string) =>
  ({ world }: Scene) => {
    const program: Program = (_, node, argv, input) =>
      (on ?? node.name) === node.name ? output : run(world, node, argv, input);
    ownScripts.set(world, [[text, program], ...(ownScripts.get(world) ?? [])]);
  };

export const sets =
  (name: string, fields: Partial<SimulatedNode>) =>
  ({ world }: Scene) => {
    Object.assign(world.node(name), fields);
    world.changed();
  };

export const both =
  (...changes: readonly ((scene: Scene) => void)[]) =>
  (scene: Scene) => {
    for (const change of changes) change(scene);
  };

export const comesBack = (name: string) => (scene: Scene) =>
  sets(name, { broker: scene.world.nodes.find(({ broker }) => broker)?.broker, service: 'active' })(scene);

export const hasLogged =
  (text: string) =>
  ({ world }: Scene): boolean =>
    world.story.some((line) => line.endsWith(text));

export const anyVersion = { takenBecause: 'no version changes what the step loses' };

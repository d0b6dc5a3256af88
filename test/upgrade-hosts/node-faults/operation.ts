import type { StateName } from '../../../src/cluster/stored-runs/state-name.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import type { ClusterKind } from './clusters.ts';
import type { Fault } from './faults.ts';
import type { Scene } from './scene.ts';
import type { Said } from './terminal.ts';

/** The roles of `Scene`. */
export type Victim = 'asked' | 'leader' | 'third';

/**
 * A point in a state other than its start: while messages move, at its end, or at the request that deletes or declares
 * a queue, when the run has made all its checks.
 */
export type Point = 'midway' | 'end' | 'deletion' | 'declaration';
export type Moment = StateName | `${StateName}/${Point}`;

/** Who fails, in which cluster, and whether a pause is answered with `abort` instead of `resume`. */
type Target = `${Victim} ${ClusterKind}${'' | ' abort'}`;
type Targets = Readonly<Partial<Record<Fault, Target | readonly Target[]>>>;

/** One way to use a command, with its rows. */
export interface Operation {
  /** The states that delete or move data. */
  readonly risky: Readonly<Partial<Record<Moment, Targets & Required<Pick<Targets, 'kill' | 'partition'>>>>>;
  /** More states. The seed draws rows for those that list none. */
  readonly others?: Readonly<Partial<Record<Moment, Targets>>>;
  /** How it does its work, and so what can be cut. */
  readonly over: 'http' | 'ssh' | 'amqp';
  /** Creates the queues, and returns the command line without `rabbitctl`. */
  prepare(scene: Scene): Promise<string>;
  /** Throws unless the cluster is as "Done" says. `found` has the messages of each queue. */
  expectDone(scene: Scene, said: Said, found: ReadonlyMap<string, readonly number[]>): Promise<void>;
  isMidway?(scene: Scene): Promise<boolean>;
  /** Whether the old queue still exists. Only for operations that keep clients out. */
  isUntouched?(scene: Scene): Promise<boolean>;
  /** What the operator and the application do after the end of the run. */
  afterwards?(scene: Scene, said: Said): Promise<unknown>;
  /** Messages that are rightly outside the clients' queues. */
  elsewhere?(scene: Scene, said: Said): Promise<readonly number[]>;
  /** The members after "Done", if they change. */
  members?(scene: Scene): readonly LabHost[];
  /** A command without states and `resume`. The state in its rows is only a label. */
  readonly isNoRun?: true;
  /** No client publishes during the run, because its counts are judged. */
  readonly isQuiet?: true;
  readonly needsSpare?: true;
  /** The next case needs fresh hosts. */
  readonly changesHosts?: true;
  /** "Done" means that no broker runs. */
  readonly stopsAll?: true;
}

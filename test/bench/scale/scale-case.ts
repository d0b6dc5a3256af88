import type { Meter } from '../../hosts/scale/meter.ts';
import type { Lab } from '../../lab/lab.ts';

export interface ScaleScene {
  /** A cluster of three nodes. A case leaves it as it was. */
  readonly lab: Lab;
  /** A new one for each case, without a delay. */
  readonly meter: Meter;
  /** Scales a number of objects by --size. */
  sized(count: number): number;
  /** From --baseline: bin/run.js of an earlier build to compare with. */
  readonly baseline: string | undefined;
}

/** The aim is met if `ours / against` is at most `atMost`. */
export interface Comparison {
  readonly name: string;
  readonly ours: number;
  readonly against: number;
  readonly unit: string;
  readonly atMost: number;
  /** Where the time went. */
  readonly profile?: string;
}

export type ScaleCase = (scene: ScaleScene) => Promise<readonly Comparison[]>;

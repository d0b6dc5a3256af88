import type { SimulatedNode } from './world.ts';

/** A node that has been in service for a long time. */
export function newNode(name: string, version: string, now: number): SimulatedNode {
  const started = Math.floor(now / 1000) - 100_000;
  return {
    ...{ name, on: true, life: 0, service: 'active', registered: true, drained: false, apart: false, masked: false },
    isEmpty: false,
    broker: { instance: `${name}:first`, startedAt: started, package: version, run: undefined },
    disk: { version, whole: true, installedAt: started - 100, held: false },
    ...{ caughtUpAt: 0, jobs: new Map(), sshCut: false, api: 'well', mishaps: new Set(), needsManualStart: false },
    ...{
      outSince: undefined,
      upSince: 0,
      takenOut: false,
      staleDrainMark: false,
      hasBootedNew: false,
      staged: undefined,
      data: version,
      dataTime: 0,
      dataCopies: new Map(),
      dataAside: [],
      appStopped: false,
      cookie: 'one',
      networkFaults: [],
      ownQueues: [],
      ranWith: [],
      stopRecord: undefined,
      restored: false,
      startedSince: false,
    },
  };
}

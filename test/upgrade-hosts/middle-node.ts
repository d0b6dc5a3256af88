import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { nodeStates } from '../../src/cluster/stored-runs/state-name.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { mirrorOnAllNodes } from '../traffic/mirror.ts';
import { fillBacklog } from './backlog.ts';
import { freshCluster, putBack, type Versions } from './cluster-of-lab.ts';
import { isAt, type Moment, touchesOf } from './run-with-fault.ts';
import { type Running, UpgradeOperator } from './upgrade-operator.ts';

/** The states of a node's turn in a run with hooks, a backup and a soak, in a cluster without mirrored queues. */
export const statesWithoutMirrors: readonly string[] = nodeStates.filter(
  (state) => state !== 'await-mirrors' && state !== 'compare-plugins',
);

/** The cluster does not store these, so a take-over gives them again. */
export const hooks = ['--hook-before', 'true', '--hook-after', 'true'];

/** The middle node of a cluster whose other nodes already have the target version. */
export interface MiddleNode {
  readonly host: LabHost;
  readonly target: string;
  /** Reinstalls the old version, fills a backlog, and records the node's counts of starts and installations. */
  readonly putBehind: () => Promise<void>;
  /** Runs `argv` (by default `upgrade`), and kills it when this node reaches `moment`. */
  readonly killedAt: (
    operator: UpgradeOperator,
    moment: Omit<Moment, 'host'>,
    argv?: readonly string[],
  ) => Promise<void>;
  /** The command line that upgrades the node. */
  readonly upgrade: readonly string[];
  /** Expects the target version, exactly one start and one installation since `putBehind`, the backlog, and no lock. */
  readonly expectDoneOnce: () => Promise<void>;
  readonly end: () => void;
}

export async function middleNode(lab: Lab): Promise<MiddleNode> {
  const versions: Versions = await freshCluster(lab);
  const [first, host, last] = lab.hosts;
  if (first === undefined || host === undefined || last === undefined) throw new Error('three hosts are needed');
  // On a fresh 3.8.9 node, the management agent's feature flags are disabled, which would block an upgrade.
  if (lab.suite === 'bullseye') {
    for (const flag of ['drop_unroutable_metric', 'empty_basic_get_metric'])
      await host.ctl('enable_feature_flag', flag);
  }
  for (const other of [first, last]) await putBack(other, versions.patch1);
  // Receives the definitions and the node's archive, which a killed run leaves behind.
  const backups = mkdtempSync(join(tmpdir(), 'rabbitctl-kill-'));
  const upgrade = [
    ...['rolling-upgrade', '--to', versions.patch1, '--yes', '--soak', '3'],
    ...[...hooks, '--backup-dir', backups, '--cold-backup'],
  ];
  const hasMirrors = lab.version.startsWith('3.');
  if (hasMirrors) await mirrorOnAllNodes(first, 'kept.mirrored');
  // The classic queue is on this node alone, so it shows any harm to the node's data.
  const types = ['classic', 'quorum', hasMirrors ? 'mirrored' : 'stream'];
  const planner = new UpgradeOperator(lab);
  let before = await touchesOf(host);
  let expectBacklog: () => Promise<void> = () => Promise.reject(new Error('putBehind has not run'));
  return {
    ...{ host, target: versions.patch1, upgrade },
    putBehind: async () => {
      await putBack(host, versions.present);
      expectBacklog = await fillBacklog(lab, host, types);
      await planner.awaitUnblocked('rolling-upgrade', 'plan', '--to', versions.patch1);
      before = await touchesOf(host);
    },
    killedAt: async (operator, moment, argv = upgrade) => {
      const running: Running = operator.start(argv, (now, child) => {
        if (isAt(now, { ...moment, host })) child.kill('SIGKILL');
      });
      const { code, stderr } = await running.ended;
      expect({ code, stderr }).toEqual({ code: 137, stderr: expect.any(String) });
    },
    expectDoneOnce: async () => {
      expect(await touchesOf(host)).toEqual({
        ...{ starts: before.starts + 1, installs: before.installs + 1 },
        installed: `install ok installed ${versions.patch1}`,
      });
      const { stdout } = await host.ctl('list_global_parameters', '--quiet');
      expect(stdout).not.toContain('rabbitctl_lock');
      await expectBacklog();
    },
    end: () => {
      planner.leave();
      rmSync(backups, { recursive: true, force: true });
    },
  };
}

import * as fc from 'fast-check';
import type { RunKind } from '../../../src/cluster/stored-runs/run-kind.ts';
import { position, seeded } from '../../helpers/properties.ts';
import { type ClusterKind, clusters } from './clusters.ts';
import type { Fault } from './faults.ts';
import * as nodes from './node-operations.ts';
import type { Operation, Point, Victim } from './operation.ts';
import * as queues from './queue-operations.ts';

/** A new kind of run does not compile until it has rows here, or a reason for having none. */
const kinds: Readonly<Record<RunKind | 'no run', Readonly<Record<string, Operation>> | string>> = {
  'change-queue': { 'change-quorum': queues.changeQuorum, 'change-classic': queues.changeClassic },
  'migrate-queues': {
    migrate: queues.migrateInPlace,
    'migrate-into': queues.migrateInto,
    'migrate-finish': queues.migrateFinish,
  },
  'move-messages': { 'move-to': queues.moveTo, 'move-to-origin': queues.moveToOrigin },
  'no run': { dump: queues.dump, load: queues.load, 'stop-node': nodes.stopNode },
  'declare-sharded-queue': { 'declare-shards': queues.declareShards },
  'delete-sharded-queue': { 'delete-shards': queues.deleteShards },
  'drain-node': { 'drain-node': nodes.drainNode },
  'restart-node': { 'restart-node': nodes.restartNode },
  restart: { 'rolling-restart': nodes.rollingRestart },
  backup: { 'cold-backup': nodes.coldBackup },
  restore: { restore: nodes.restoreDefinitions, 'restore-data': nodes.restoreData },
  'stop-cluster': { 'stop-cluster': nodes.stopCluster },
  'repair-node': { 'repair-node': nodes.repairNode, survivor: nodes.recoverSurvivor },
  'remove-node': { 'remove-node': nodes.removeNode },
  'add-node': { 'add-node': nodes.addNode },
  'replace-node': { 'replace-node': nodes.replaceNode },
  upgrade: { 'rolling-upgrade': nodes.rollingUpgrade },
  'upgrade-all-at-once': { 'all-at-once': nodes.upgradeAllAtOnce },
  'upgrade-via': 'sweep-main-job.test.ts kills a broker in its migration, and another in its hop',
  'move-vhost': 'it needs two clusters: sweep-move-vhost.test.ts has its rows',
  'start-cluster': 'it deletes, moves and stops nothing',
  'create-cluster': 'it joins blank nodes, which have no messages and no clients',
};

const operations = new Map(
  Object.values(kinds).flatMap((ways) => (typeof ways === 'string' ? [] : Object.entries(ways))),
);

export interface Row {
  /** `OPERATION STATE[/POINT] FAULT VICTIM CLUSTER [abort]`. */
  readonly name: string;
  readonly operation: Operation;
  readonly state: string;
  readonly point: Point | undefined;
  readonly fault: Fault;
  readonly victim: Victim;
  readonly cluster: ClusterKind;
  readonly ending: 'resume' | 'abort';
}

/** Rows that are always played, although the seed may still draw others for their moments. */
const fixed = [
  'add-node join partition leader 4.3',
  'replace-node join partition leader 4.3',
  'change-quorum let-in partition leader ignore abort',
];

const draws = await fc.sample(fc.array(position, { minLength: 5, maxLength: 5 }), seeded(12));

/** The rows that the operations list, the fixed ones, and those of the seed. */
export function allRows(): readonly Row[] {
  const moments = [...operations].flatMap(([name, operation]) =>
    Object.entries({ ...operation.risky, ...operation.others }).map(([moment, targets]) => ({
      start: `${name} ${moment}`,
      operation,
      targets,
    })),
  );
  const listed = moments.flatMap(({ start, targets }) =>
    Object.entries(targets).flatMap(([fault, some]) => [some].flat().map((target) => `${start} ${fault} ${target}`)),
  );
  const open = moments.filter(({ targets }) => Object.keys(targets).length === 0);
  const drawn = draws.map((draw) => {
    const numbers = draw.values();
    const pick = <T>(items: readonly T[]) => items[Number(numbers.next().value) % items.length] as T;
    const { start, operation } = pick(open);
    open.splice(
      open.findIndex((moment) => moment.start === start),
      1,
    );
    const cut = operation.over === 'http' ? 'cut asked' : 'cut-ssh third';
    const victim = pick(['asked', 'leader']);
    // The listed rows have few alarms and cuts.
    const fault = pick([cut, cut, `alarm ${victim}`, `alarm ${victim}`, `kill ${victim}`, `partition ${victim}`]);
    return `${start} ${fault} ${pick(Object.keys(clusters))}${pick(['', '', ' abort'])}`;
  });
  return [...new Set([...listed, ...fixed, ...drawn])].map(rowNamed);
}

export function rowNamed(name: string): Row {
  const [way = '', moment = '', fault, victim, cluster, ending = 'resume'] = name.split(' ');
  const [state, point] = moment.split('/');
  if (!operations.has(way)) throw new Error(`the row "${name}" names no operation`);
  return { name, operation: operations.get(way), state, point, fault, victim, cluster, ending } as Row;
}

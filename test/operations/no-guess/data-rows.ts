import { diagnoseNode } from '../../../src/diagnosis/diagnose-node.ts';
import { Unavailable } from '../../../src/errors.ts';
import { SilentMachine } from '../../../src/ssh/connect-failures.ts';
import { openDamagedLog, openDeadReplica, openLostMajority } from '../simulation/disasters.ts';
import { openIncident, repairScript } from '../simulation/incidents.ts';
import { Life } from '../simulation/life.ts';
import { thisSimulatedOwner } from '../simulation/owner.ts';
import { endedOf, openScene, type Scene, series } from '../simulation/scene.ts';
import { simulatedCluster } from '../simulation/simulated-cluster.ts';
import {
  answers,
  anyVersion,
  both,
  type Cell,
  closing,
  comesBack,
  hasLogged,
  inState,
  losesPower,
  mq1,
  mq2,
  mq3,
  type Row,
  row,
  runs,
  sets,
} from './table.ts';

const newerMember: Cell<Scene> = ['mq2 is newer', runs(mq2, '4.1.2-1'), anyVersion];
const replicasUnread: Cell<Scene> = ['the running replicas', answers('[Members, Online]'), /could not ask the queues/];
const isSetAside = ({ world }: Scene) => world.node(mq3).dataAside.length > 0;
const isReplicaDeleted = hasLogged(`orders has no replica on ${mq3} any more`);

const storesLateQueue = answers(repairScript('data-contents'), {
  stdout: 'directory /data\nquorum {resource,<<"/">>,queue,<<"late">>}\n',
});

/** Every node fails to boot with the new version, and the run has paused. */
async function failedUpgrade(kind: 'upgrade' | 'upgrade-all-at-once'): Promise<Scene> {
  const scene = closing(openScene({ shape: series, options: { kind } }));
  for (const node of scene.world.nodes) node.mishaps.add('boot-fails');
  await scene.use('run');
  return scene;
}

/** The cluster changes while the question of `abort` is open, or before `abort` is typed. */
const aborts: Row<Scene>['act'] = async (scene, change, isEarlier) => {
  if (isEarlier) change();
  const answer = () => {
    if (!isEarlier) change();
    return true;
  };
  const install = () => {
    for (const node of scene.world.nodes) node.mishaps.clear();
  };
  const { error } = await scene.use('abort', { answers: answer, meanwhile: { install } });
  return error?.message ?? endedOf(scene);
};

const isRolledBack = ({ world }: Scene) => world.nodes.some(({ dataAside }) => dataAside.length > 0);
const failed = ({ world }: Scene) => world.nodes.find(({ dataCopies }) => dataCopies.size > 0)?.name ?? '';
const another = (scene: Scene) => (failed(scene) === mq1 ? mq2 : mq1);

/** The node has been up with the new version, which leaves no copy, and has stopped again. */
const wasUp = (scene: Scene) => {
  const node = scene.world.node(failed(scene));
  for (const [name, job] of node.jobs) if (name.includes('start')) Object.assign(job, { state: 'exited', code: 0 });
  sets(node.name, { broker: undefined, service: 'inactive' })(scene);
};

const copyUnread: Cell<Scene> = [
  'whether a copy exists',
  answers('stat -c %Y -- "$1"', { code: 2 }),
  /cannot be checked/,
];

export const dataRows = [
  row<Scene>({
    step: 'repair-node forgets an emptied member',
    open: () => closing(openIncident('empty')),
    act: inState('forget'),
    isTaken: hasLogged(`${mq3}: forgotten`),
    versions: [newerMember],
    silent: [['mq2 is off', losesPower(mq2), /mq2 does not answer/]],
    unread: [['the view of mq2', sets(mq2, { api: 'fails' }), /mq2/]],
    resumed: [['its data is back', both(sets(mq3, { isEmpty: false }), comesBack(mq3)), /the diagnosis has changed/]],
  }),
  row<Scene>({
    step: 'repair-node moves all data of a node aside',
    open: () => closing(openIncident('forgotten')),
    act: inState('set-aside'),
    isTaken: isSetAside,
    versions: [newerMember],
    silent: [['mq2 is off', losesPower(mq2), /mq2/]],
    unread: [['its files', answers(repairScript('data-contents')), /data of rabbit@mq3 cannot be read/]],
    resumed: [['it has a queue of its own', storesLateQueue, /has queues of its own: late/]],
  }),
  row<Scene>({
    step: 'repair-node deletes all replicas of a node with a damaged log',
    open: () => closing(openDamagedLog()),
    act: inState('shrink'),
    isTaken: (scene) => isReplicaDeleted(scene) || isSetAside(scene),
    versions: [newerMember],
    silent: [['mq2 is off', losesPower(mq2), /have no majority: orders/]],
    unread: [replicasUnread],
    resumed: [
      [
        'it has run, and has the only replica of a new queue',
        both(storesLateQueue, ({ world }) => {
          world.queues.push({ name: 'late', type: 'quorum', members: [mq3], leader: mq3 });
        }),
        /has replicas that the plan lacks: late/,
      ],
    ],
  }),
  row<Scene>({
    step: 'repair-node deletes a dead replica',
    open: () => closing(openDeadReplica()),
    act: inState('shrink'),
    isTaken: isReplicaDeleted,
    versions: [newerMember],
    silent: [['mq2 is off', losesPower(mq2), /have no majority: orders/]],
    unread: [replicasUnread, ['the dead replicas', answers('replicas_asked'), /which of its replicas run/]],
    resumed: [
      ['the replica runs again', answers('replicas_asked', { stdout: 'replicas_asked\n' }), /"outcome":"done"/],
    ],
  }),
  row<Scene>({
    step: 'repair-node --gone gives up the other members',
    open: () => closing(openLostMajority()),
    act: inState('gate'),
    isTaken: ({ world }) => world.nonMembers.size > 0,
    versions: [['the survivor is newer', runs(mq3, '4.1.2-1'), { takenBecause: 'only one member remains' }]],
    silent: [
      [
        'mq2 is silent',
        sets(mq2, { loginError: new SilentMachine('timeout') }),
        { takenBecause: 'the operator has named it as gone' },
      ],
    ],
    unread: [['the machine of mq2', sets(mq2, { loginError: new Unavailable('refused') }), /may still have its data/]],
    resumed: [
      [
        'mq2 is back',
        (scene) => {
          delete scene.world.node(mq2).loginError;
          comesBack(mq2)(scene);
        },
        /mq2 still answers/,
      ],
    ],
  }),
  row<Scene>({
    step: 'abort of rolling-upgrade puts the old data back',
    open: () => failedUpgrade('upgrade'),
    act: aborts,
    isTaken: isRolledBack,
    versions: [
      [
        'another member is upgraded',
        (scene) => runs(another(scene), series.new)(scene),
        { takenBecause: 'no flag can be enabled while the node is down' },
      ],
    ],
    silent: [
      [
        'another member hangs',
        (scene) => sets(another(scene), { api: 'hangs' })(scene),
        { takenBecause: "only the node's own machine shows whether it has run" },
      ],
    ],
    unread: [copyUnread, ['whether it was up during the question', wasUp, /may have run the new version/]],
    resumed: [['it was up with the new version', wasUp, /may have run the new version/]],
  }),
  row<Scene>({
    step: 'abort of --all-at-once puts the old data back',
    open: () => failedUpgrade('upgrade-all-at-once'),
    act: aborts,
    isTaken: isRolledBack,
    versions: [['one node was up with the new version', wasUp, /may have run the new version in the meantime/]],
    silent: [['mq2 is off', losesPower(mq2), /mq2/]],
    unread: [copyUnread],
    resumed: [['one node was up with the new version', wasUp, /the old version may not read their data/]],
  }),
  row<Scene>({
    step: 'start-cluster forces the boot of the newest restored copy',
    open: async () => {
      const scene = closing(openScene({ options: { kind: 'stop-cluster', overrides: [] } }));
      await scene.use('run');
      for (const [index, name] of [mq1, mq3, mq2].entries())
        sets(name, { restored: true, writtenAt: index + 1, isChanged: false, ranWith: [mq1, mq2, mq3] })(scene);
      return { ...scene, use: (action, fate) => scene.useWith(action, { kind: 'start-cluster' }, fate) };
    },
    act: inState('start'),
    isTaken: ({ world }) => world.nodes.some(({ isForced }) => isForced),
    versions: [['mq1 is newer', runs(mq1, '4.0.9-1'), anyVersion]],
    silent: [['mq1 is off', losesPower(mq1), /mq1 is not reached/]],
    unread: [['the data of mq1', answers('nodes_running_at_shutdown', { code: 1 }, mq1), /mq1/]],
    resumed: [['mq1 has run', sets(mq1, { isChanged: true }), /mq1 was started after the restore/]],
  }),
  row<Scene & { advice?: string }>({
    step: 'health and doctor advise to join an emptied member again',
    open: () => closing(openIncident('empty')),
    act: async (scene, change) => {
      const { world } = scene;
      change();
      const life = new Life(world.timeline, world.random.fork('advice'), thisSimulatedOwner(), {});
      const incident = await world.timeline.until(diagnoseNode(simulatedCluster(world, life), mq3));
      scene.advice = incident?.advice ?? '';
      return incident?.problem ?? 'no incident';
    },
    isTaken: ({ advice = '' }) => advice.includes('repair-node'),
    versions: [newerMember],
    silent: [
      ['mq2 is off', losesPower(mq2), { takenBecause: 'the cluster ids prove the loss, and the repair waits for mq2' }],
      ['both others are off', both(losesPower(mq1), losesPower(mq2)), /no incident/],
    ],
    unread: [['its cluster id', sets(mq3, { sshCut: true }), /runs alone/]],
    resumed: [['its data is back', sets(mq3, { isEmpty: false }), /no incident/]],
  }),
];

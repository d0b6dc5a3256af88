import * as adding from '../add-node-scene.ts';
import * as removing from '../remove-node-scene.ts';
import * as replacing from '../replace-node-scene.ts';
import { crash } from '../simulation/machine.ts';
import type { Scene } from '../simulation/scene.ts';
import {
  answers,
  anyVersion,
  both,
  type Cell,
  comesBack,
  hasLogged,
  inState,
  losesPower,
  mq1,
  mq2,
  mq3,
  mq4,
  row,
  runs,
  sets,
} from './table.ts';

const newerMember: Cell<Scene> = ['mq2 is newer', runs(mq2, '4.1.2-1'), anyVersion];
const secondIsOff: Cell<Scene> = ['mq2 is off', losesPower(mq2), /mq2 (does not answer|is down)/];
const replicasUnread: Cell<Scene> = ['the running replicas', answers('[Members, Online]'), /could not ask the queues/];

const fallsBehind = (name: string) => sets(name, { caughtUpAt: Number.POSITIVE_INFINITY });
const losesData = (name: string) => sets(name, { isEmpty: true });

const gainsQueue =
  (type: 'classic' | 'quorum') =>
  ({ world }: Scene) =>
    void world.queues.push({ name: 'late', type, members: [mq4], leader: mq4 });

function withDeadNode(scene: Scene, name: string): Scene {
  scene.world.queues.splice(1, 1);
  crash(scene.world, scene.world.node(name), false);
  return scene;
}

const mq5 = 'rabbit@mq5';

function fifthJoins({ world }: Scene): void {
  world.nonMembers.delete(mq5);
  world.changed();
}

const refill = sets(mq4, { ownQueues: ['late'] });

const otherCluster = JSON.stringify({ disk_nodes: [mq4, 'rabbit@other'] });
const joinsOtherCluster = answers('cluster_status', { stdout: otherCluster }, mq4);

export const membershipRows = [
  row<Scene>({
    step: 'remove-node deletes a replica',
    open: () => removing.open(),
    act: inState('shrink'),
    isTaken: hasLogged(`has no replica on ${mq4} any more`),
    versions: [newerMember],
    silent: [secondIsOff],
    unread: [replicasUnread, ['the lag', answers('replicas_compared'), /could not be compared with their leaders/]],
    resumed: [['a replica that stays is behind', fallsBehind(mq3), /mq3 has 2 replicas behind/]],
  }),
  row<Scene>({
    step: 'remove-node --allow-queue-loss deletes a queue with its last replica',
    open: () => {
      const scene = removing.open({ overrides: ['queue-loss'] });
      gainsQueue('quorum')(scene);
      return scene;
    },
    act: inState('shrink'),
    isTaken: ({ world }) => !world.queues.some(({ name }) => name === 'late'),
    versions: [newerMember],
    silent: [secondIsOff],
    unread: [replicasUnread],
    resumed: [
      [
        'the queue has gained a replica, whose node is off',
        both(({ world }) => void Object.assign(world.queues.at(-1) ?? {}, { members: [mq4, mq2] }), losesPower(mq2)),
        /mq2 is down/,
      ],
    ],
  }),
  row<Scene>({
    step: 'remove-node resets the node',
    open: () => removing.open(),
    act: inState('leave'),
    isTaken: hasLogged(`${mq4}: reset`),
    versions: [newerMember],
    silent: [
      secondIsOff,
      ['the node runs, but is cut off', sets(mq4, { appStopped: false, apart: true }), /is running, but/],
    ],
    unread: [['the view of mq3', sets(mq3, { api: 'fails' }), /mq3/]],
    resumed: [
      ['a queue is only on the node', gainsQueue('classic'), /only on rabbit@mq4: late/],
      ['a quorum queue is only on the node', gainsQueue('quorum'), /only on rabbit@mq4: late/],
      ['mq2 has lost its data', losesData(mq2), /mq2 is down/],
      ['the first member has lost its data', losesData(mq1), /no longer lists rabbit@mq2, rabbit@mq3/],
      ['the node runs, cut off from the others', sets(mq4, { appStopped: false, apart: true }), /partitioned/],
    ],
  }),
  row<Scene>({
    step: 'remove-node forgets a dead node',
    open: () => {
      const scene = removing.open({}, undefined, 5);
      scene.world.nonMembers.add(mq5);
      return withDeadNode(scene, mq4);
    },
    act: inState('forget'),
    isTaken: hasLogged(`${mq4}: forgotten`),
    versions: [newerMember],
    silent: [secondIsOff],
    unread: [
      ['the view of a member that has just joined', fifthJoins, /mq5 has joined the cluster during the run/],
      ['the view of mq3', sets(mq3, { api: 'fails' }), /mq3/],
    ],
    resumed: [
      ['a member was added', fifthJoins, { takenBecause: 'the resumed run asks that member too' }],
      ['a member was added, and is off', both(fifthJoins, losesPower(mq5)), /mq5 is down/],
      ['it is back, and has a queue', both(comesBack(mq4), gainsQueue('classic')), /only on rabbit@mq4: late/],
    ],
  }),
  row<Scene>({
    step: 'replace-node deletes the only older replica',
    open: () => replacing.open(),
    act: inState('shrink'),
    isTaken: hasLogged(`single has no replica on ${mq3} any more`),
    versions: [newerMember],
    silent: [secondIsOff, ['the new node is off', losesPower(mq4), /would lose their majority.*single/]],
    unread: [replicasUnread],
    resumed: [['the new replica is behind', fallsBehind(mq4), /replicas behind/]],
  }),
  row<Scene>({
    step: "replace-node deletes a dead node's stream replica before it adds one",
    open: () => {
      const scene = withDeadNode(replacing.open(), mq3);
      const stream = { name: 'events', type: 'stream', members: [mq1, mq2, mq3], leader: mq1, isInUse: true } as const;
      scene.world.queues.splice(0, Infinity, { ...stream });
      return scene;
    },
    act: inState('grow'),
    isTaken: ({ events }) => JSON.stringify(events).includes('deleted the outdated replicas'),
    versions: [newerMember],
    silent: [['mq2 is off', losesPower(mq2), /1 replica to add/]],
    unread: [replicasUnread],
    resumed: [['the old node is back', comesBack(mq3), /"outcome":"done"/]],
  }),
  row<Scene>({
    step: 'add-node, create-cluster and replace-node reset the joining node',
    open: () => adding.open(),
    act: inState('reset'),
    isTaken: hasLogged(`${mq4}: reset`),
    versions: [newerMember],
    silent: [secondIsOff],
    unread: [
      ['its queues', answers('export_definitions'), /data of rabbit@mq4 could not be checked/],
      [
        'whether it runs, while it has a queue',
        both(refill, answers('check_running')),
        /would delete the queues of rabbit@mq4: late/,
      ],
    ],
    resumed: [
      [
        'it was refilled and stopped',
        both(refill, sets(mq4, { appStopped: true })),
        /would delete the queues of rabbit@mq4: late/,
      ],
      ['it has joined another cluster', joinsOtherCluster, /now in a cluster with rabbit@other/],
      ['the first member has lost its data', losesData(mq1), /no longer lists rabbit@mq2, rabbit@mq3/],
    ],
  }),
  row<Scene>({
    step: '--sync-cookie replaces the cookie',
    open: () => {
      const scene = adding.open({ syncCookie: true });
      scene.world.node(mq4).cookie = 'own';
      return scene;
    },
    act: inState('sync-cookie'),
    isTaken: ({ world }) => world.node(mq4).cookie !== 'own',
    versions: [newerMember],
    silent: [secondIsOff],
    unread: [['the cookie of mq3', sets(mq3, { sshCut: true }), /mq3 is not reached/]],
    resumed: [
      ['it has joined another cluster', joinsOtherCluster, /now in a cluster with rabbit@other/],
      [
        "the first member's cookie file has changed",
        sets(mq1, { cookie: 'changed' }),
        /the cluster cookie could not be determined/,
      ],
    ],
  }),
];

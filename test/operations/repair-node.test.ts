import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { messageOf } from '../../src/checks/finding.ts';
import type { QueueCopies } from '../../src/checks/survey/queue-copies.ts';
import { parseDataContents, queuesNotAmong, queuesOnlyInData } from '../../src/operations/repair-node/node-data.ts';
import { rejoinObstacles, replicasToRestore } from '../../src/operations/repair-node/plan.ts';
import { script } from '../../src/ssh/script.ts';

const queue = (name: string, type: string, nodes: string) => ({
  name,
  type,
  vhost: '/',
  members: [...nodes],
  online: [...nodes],
});

it('counts each stored queue as a loss unless the cluster has a replica of it elsewhere', () => {
  const { queues } = parseDataContents(`classic VHOST: /\tQUEUE: orders\tINDEX: v2\t
classic msg_stores/vhosts/A/queues/B/
quorum {resource,<<"/">>,queue,<<"kept">>}
quorum {resource,<<"/">>,queue,<<"sole">>}
quorum {resource,<<"shop">>,queue,<<"kept">>}
stream __event_log_1798499997226000658
stream __gone_1798499997226000658
`);
  const cluster = [
    queue('orders', 'classic', 'b'),
    queue('kept', 'quorum', 'bc'),
    queue('sole', 'quorum', 'a'),
    queue('event.log', 'stream', 'bc'),
  ];
  expect(queuesOnlyInData(queues, cluster, 'a')).toEqual([
    'orders (classic)',
    'msg_stores/vhosts/A/queues/B/ (classic)',
    'sole (quorum)',
    'kept in shop (quorum)',
    '__gone_1798499997226000658 (stream)',
  ]);
});

it.each([
  ['still listed', true, ['had']],
  ['forgotten', false, ['had', 'shrunk']],
])('gives a node that is %s only the replicas that it has lost', (_, isListed, names) => {
  const queues = [
    ...[queue('had', 'quorum', 'abc'), queue('shrunk', 'stream', 'bc'), queue('elsewhere', 'quorum', 'bcd')],
    ...[queue('single', 'quorum', 'b'), queue('sole', 'quorum', 'a'), queue('classic', 'classic', 'ab')],
  ];
  expect(replicasToRestore(queues, 'a', [...'bcde'], isListed).map(({ name }) => name)).toEqual(names);
});

it.for(['move', 'copy'])('a repeated %s never replaces the data that was set aside', (how, { onTestFinished }) => {
  const base = mkdtempSync(join(tmpdir(), 'rabbitctl-aside-'));
  onTestFinished(() => rmSync(base, { recursive: true }));
  const [data, aside] = [join(base, 'rabbit@mq1'), join(base, 'aside')];
  const setAside = (content: string) => {
    mkdirSync(data, { recursive: true });
    writeFileSync(join(data, 'file'), content);
    return spawnSync('sh', ['-c', script('operations/repair-node/scripts/set-aside.sh'), 'sh', how, data, aside])
      .status;
  };
  expect([setAside('old'), existsSync(data)]).toEqual([0, how === 'copy']);
  expect([setAside('new'), existsSync(data)]).toEqual([0, true]);
  expect(readFileSync(join(aside, 'rabbit@mq1/file'), 'utf8')).toBe('old');
});

it('waits for the copy of a killed run, and leaves it complete', async ({ onTestFinished }) => {
  const base = mkdtempSync(join(tmpdir(), 'rabbitctl-aside-'));
  onTestFinished(() => rmSync(base, { recursive: true }));
  const [data, aside] = [join(base, 'rabbit@mq1'), join(base, 'aside')];
  mkdirSync(data);
  writeFileSync(join(data, 'file'), 'old');
  const text = script('operations/repair-node/scripts/set-aside.sh');
  const copy = (cp: string) =>
    spawn('sh', ['-c', `cp() { ${cp}; }; sync() { :; }\n${text}`, 'sh', 'copy', data, aside]);
  const first = copy('command cp "$@"; echo copied; sleep 1');
  await once(first.stdout, 'data');
  // If the second attempt copied too, it would still have an empty folder when the first one ends.
  const second = copy('mkdir "$5"; sleep 2');
  const ends = await Promise.all([once(first, 'close'), once(second, 'close')]);
  expect(readFileSync(join(aside, 'rabbit@mq1/file'), 'utf8')).toBe('old');
  expect(ends.map(([code]) => code)).toEqual([0, 0]);
});

it('keeps the files of a replica through a repeated attempt, and after RabbitMQ has deleted them', ({
  onTestFinished,
}) => {
  const base = mkdtempSync(join(tmpdir(), 'rabbitctl-aside-'));
  onTestFinished(() => rmSync(base, { recursive: true }));
  mkdirSync(join(base, 'quorum/2F_ORD'), { recursive: true });
  writeFileSync(join(base, 'quorum/2F_ORD/1.segment'), 'old');
  const text = `sync() { :; }${script('operations/repair-node/scripts/keep-replicas.sh')}`;
  const keep = () =>
    spawnSync('sh', ['-c', text, 'sh', join(base, 'quorum'), join(base, 'aside')], { input: '\n2F_ORD\n' }).status;
  expect([keep(), keep()]).toEqual([0, 0]);
  rmSync(join(base, 'quorum/2F_ORD'), { recursive: true });
  expect([keep(), readFileSync(join(base, 'aside/replicas/2F_ORD/1.segment'), 'utf8')]).toEqual([0, 'old']);
});

it.each(['__k_ln_17', '__k__ln_17'])('knows the stream köln by the folder %s', (name) => {
  const stream = { type: 'stream', vhost: '/', name: 'köln', members: ['rabbit@mq2'] } as unknown as QueueCopies;
  expect(queuesNotAmong([{ type: 'stream', name }], [stream])).toEqual([]);
});

it('gives a node with moved parts a command that sets all its data aside, and then add-node', () => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-by-hand-'));
  const shell = (text: string) => spawnSync('sh', ['-ec', text], { cwd: place, encoding: 'utf8' });
  shell('mkdir -p base/r@a q/r@a q/r@b; touch base/r@a-feature_flags q/r@a/1.wal');
  const data = parseDataContents(`directory ${place}/base/r@a\nmoved ${place}/q\nentries ${place}/q/r@a\n`);
  const message = rejoinObstacles(data, 'r@a', false).map(messageOf)[0] ?? '';
  expect(message).toMatch(/add-node .*r@a$/);
  expect(shell(/machine of r@a: (.*)/.exec(message)?.[1] ?? 'false').status).toBe(0);
  expect(shell('ls -d */r@*; ls q/rabbitctl-*/r@a').stdout).toBe('q/r@b\n1.wal\n');
  rmSync(place, { recursive: true });
});

import { put, type Row, remove, type Step, segment, shell } from '../row.ts';

const root = segment('/');
const shovel = (name: string, source: string): Step =>
  put(`parameters/shovel/${root}/${segment(name)}`, {
    value: {
      ...{ 'src-protocol': 'amqp091', 'src-uri': source, 'src-queue': `${name} source` },
      ...{ 'dest-protocol': 'amqp091', 'dest-uri': 'amqp://', 'dest-queue': `${name} destination` },
    },
  });

const isListed = (name: string, state: string): Step => ({
  ...{ method: 'GET', path: 'shovels' },
  until: (shovels) =>
    (shovels as { name: string; state: string }[]).some((one) => one.name === name && one.state === state),
});
const runs = (name: string): readonly Step[] => [shovel(name, 'amqp://'), isListed(name, 'running')];
// The delete_shovel of 4.0.5 itself fails on this name.
const name = 'shov/el é';
const running = runs(name);
const broken = shovel('broken', 'amqp://127.0.0.1:1');
// This shovel connects and then terminates, because its exchange is missing. One that cannot connect stays `starting`.
const ended = put(`parameters/shovel/${root}/ended`, {
  value: {
    ...{ 'src-protocol': 'amqp091', 'src-uri': 'amqp://', 'src-exchange': 'no such', 'src-exchange-key': 'x' },
    ...{ 'dest-protocol': 'amqp091', 'dest-uri': 'amqp://', 'dest-queue': 'ended', 'reconnect-delay': 3600 },
  },
});
const starting: readonly Step[] = [
  remove(`parameters/shovel/${root}/${segment(name)}`),
  broken,
  { method: 'GET', path: 'shovels', until: (shovels) => (shovels as unknown[]).length === 1 },
  isListed('broken', 'starting'),
];
// Since 4.0 a shovel whose connection is refused is not listed between retries. A port that accepts connections and
// never answers keeps it `starting` for a minute.
const silent = [
  'my $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1", LocalPort => 5999, Listen => 9, ReuseAddr => 1);',
  'my @kept; while (my $one = $s->accept) { push @kept, $one }',
].join(' ');
const listens = shell(
  1,
  `systemctl is-active -q silent-port || systemd-run -q --collect --unit silent-port perl -MIO::Socket::INET -e '${silent}'`,
);
const waiting: readonly Step[] = [
  ...['broken', 'waits', name].map((one) => remove(`parameters/shovel/${root}/${segment(one)}`)),
  listens,
  shovel('waits', 'amqp://127.0.0.1:5999'),
  isListed('waits', 'starting'),
];
const waits: Partial<Row> = { setup: waiting, probes: [remove(`parameters/shovel/${root}/waits`)], since: '3.12.0' };
/** Each retry changes the timestamp. */
const changed = { columns: ['last_changed'], text: /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g };
const probes: readonly Step[] = [{ method: 'GET', path: 'parameters/shovel' }];
const json = ['--formatter', 'json'];

/** The versions whose text comes from the tool. That of 4.1.0 to 4.1.3 lists no shovels. */
const byTool = [
  { since: '3.12.0', until: '4.1.0', asksTool: true },
  { since: '4.1.4', asksTool: true },
] as const;

export const shovelRows: readonly Row[] = [
  { argv: ['shovel_status', ...json], name: 'shovel_status of none, as JSON' },
  { argv: ['shovel_status'], name: 'shovel_status of none' },
  { argv: ['shovel_status', ...json], setup: running, mask: changed },
  // Since Erlang 26 the tool prints columns in the order of its atom table.
  ...[{ until: '3.12.0' }, ...byTool].map(
    (versions): Row => ({ argv: ['shovel_status'], setup: running, mask: changed, ...versions }),
  ),
  // This comes before the shovels that wait, because they stay listed for a while after their deletion.
  { argv: ['shovel_status', '-q'], setup: running, mask: changed, since: '4.1.0', until: '4.1.4' },
  // Later versions do not list the shovel between retries.
  {
    ...{ argv: ['shovel_status', ...json], name: 'shovel_status of one that starts', until: '3.12.0' },
    ...{ setup: starting, mask: changed },
  },
  {
    ...{ argv: ['shovel_status'], name: 'shovel_status of one that starts, as text', until: '3.12.0' },
    ...{ setup: starting, mask: changed },
  },
  {
    ...{
      argv: ['shovel_status', ...json],
      name: 'shovel_status of one that runs and one that starts',
      until: '3.12.0',
    },
    ...{ setup: [...starting, ...running], mask: changed, probes: [remove(`parameters/shovel/${root}/broken`)] },
  },
  { ...waits, argv: ['shovel_status', ...json], name: 'shovel_status of one that waits for an answer', mask: changed },
  ...byTool.map((versions) => ({
    ...{ ...waits, argv: ['shovel_status'], name: 'shovel_status of one that waits for an answer, as text' },
    ...{ mask: changed, ...versions },
  })),
  {
    ...{ ...waits, argv: ['shovel_status', ...json], name: 'shovel_status of one that runs and one that waits' },
    ...{ setup: [...waiting, ...running], mask: changed },
  },
  { argv: ['shovel_status', '--dry-run'] },
  { argv: ['restart_shovel', name], setup: running },
  { argv: ['restart_shovel', name, ...json], setup: running },
  { argv: ['restart_shovel', 'nobody'], code: 69 },
  { argv: ['restart_shovel', 'nobody', ...json], code: 69 },
  { argv: ['restart_shovel', '-p', 'nowhere', name], code: 69 },
  { argv: ['restart_shovel'] },
  { argv: ['delete_shovel', 'plain'], setup: runs('plain'), probes },
  { argv: ['delete_shovel', 'plain', ...json], setup: runs('plain'), probes },
  { argv: ['delete_shovel', 'plain', '--force'], setup: runs('plain'), probes, asksTool: true, since: '3.13.3' },
  { argv: ['delete_shovel', 'plain', '-p', 'nowhere'], setup: runs('plain'), probes },
  { argv: ['delete_shovel', 'nobody'], probes, code: 69 },
  { argv: ['delete_shovel', 'nobody', ...json], probes, code: 69 },
  // Later versions know a shovel that does not run, so they delete it without an error.
  {
    argv: ['delete_shovel', 'broken'],
    name: 'delete_shovel of one that does not run',
    setup: [broken],
    probes,
    since: '4.0.0',
  },
  // Up to 3.x a terminated shovel is still listed.
  {
    argv: ['delete_shovel', 'ended'],
    name: 'delete_shovel of one that has ended',
    setup: [ended, isListed('ended', 'terminated')],
    probes: [{ method: 'GET', path: `parameters/shovel/${root}/ended` }],
    until: '4.0.0',
  },
];

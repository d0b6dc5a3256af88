import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { groupWarnings } from '../../src/checks/applications/log-groups.ts';
import { failure } from '../../src/checks/doctor-item.ts';
import { isAboutClient, logEntries } from '../../src/checks/facts/log-entries.ts';
import { type Symptom, withWarnings } from '../../src/doctor/logged-warnings.ts';
import { treeText } from '../../src/doctor/run-doctor.ts';
import { script } from '../../src/ssh/script.ts';
import { commandToType } from '../../src/text/advice.ts';
import { channelError, exception } from '../checks/applications/log-lines.ts';
import { seeded } from '../helpers/properties.ts';

const now = Date.parse('2030-01-01T12:00:00Z');
let process = 0;
const logged = (text: string, ago = 10, level = 'warning') => {
  const time = new Date(now - ago * 1000).toISOString().replace('T', ' ').replace('Z', '000+00:00');
  return `${text.replace(/^/gm, `${time} [${level}] <0.${++process}.0> `).replaceAll('\r', '')}\n`;
};
const filter = (file: string, name: string, input: string) =>
  execFileSync('sh', ['-c', script(file) + name], { input, encoding: 'utf8' });
const groupsIn = (log: string) =>
  groupWarnings(
    filter('checks/applications/scripts/select-warnings.sh', 'select_warnings', log).split('\n'),
    '+0000',
    now,
  );
const summary = (log: string) => groupsIn(log).map(({ count, text }) => `${count} ${text}`);

function doctor(log: string, symptoms: readonly Symptom[] = []) {
  const logs = new Map([['rabbit@a', { groups: groupsIn(log), items: [] }]]);
  return treeText(withWarnings([{ node: 'rabbit@a', branches: [] }], logs, symptoms, now), false);
}

test('groups entries that differ in names and numbers, and a flood hides no other', () => {
  const flood = Array.from({ length: 5000 }, (_, at) => logged(`gizmo ${at} of 'q${at}' is odd`, 100 - at / 100));
  expect(summary(logged('one\nof a kind', 200) + flood.join('') + logged('fine', 1, 'info'))).toEqual([
    "5000 gizmo 4999 of 'q4999' is odd",
    '1 one of a kind',
  ]);
});

test('leaves out restarts and the warnings of healthy brokers, but not a member that stays away', () => {
  const log = [
    logged('before the boot', 900),
    logged('Server startup complete; 3 plugins started.', 800, 'info'),
    logged('Cannot forward any dead-letter messages', 799),
    logged('Dead-letter queues cycle detected', 798),
    logged('Channel is stopping with 2 pending publisher confirms', 700),
    logged('rabbit on node rabbit@b down', 600, 'info'),
    logged('during the restart', 550),
    logged('** Node rabbit@b not responding **', 601, 'error'),
    logged('rabbit on node rabbit@b up', 500, 'info'),
    logged('rabbit on node rabbit@c down', 400, 'info'),
    logged('while it is away', 300),
  ];
  expect(summary(log.join(''))).toEqual([
    '1 while it is away',
    '1 ** Node rabbit@b not responding **',
    '1 Dead-letter queues cycle detected',
    '1 Cannot forward any dead-letter messages',
  ]);
});

test('the three reports of a crash are one group with its reason', () => {
  const reports = [
    `** Generic server <0.9.0> terminating\n${'** state\n'.repeat(50)}** Reason for termination ==\n** odd_state`,
    '  crasher:\n    pid: <0.9.0>\n    exception exit: odd_state',
    '    supervisor: {local,sup}\n    reason: odd_state',
  ];
  expect(summary(reports.map((text) => logged(text, 10, 'error')).join(''))).toEqual(['1 crash: odd_state']);
});

test('hides secrets, and explains an error of the system', () => {
  const text = doctor(
    logged('link to amqp://bob:hunter2@far failed: nxdomain') +
      logged('link to amqp://bob:hunter2@far failed: nxdomain', 9) +
      logged('link to amqp://bob:hunter2@far failed: nxdomain', 8),
  );
  expect(text).toMatch(/3 times, last 8 s ago.*\n.*nxdomain means/);
  expect(text).not.toContain('hunter2');
  expect(text).toContain('Read the lines marked ! above: warnings.');
});

test.each([
  '** Generic server <0.9.0> terminating\n** Last message in was {publish,<<"hunter2">>}\n** Reason for termination ==\n** shutdown',
  '    supervisor: {local,sup}\n    reason: reached_max_restart_intensity\n    offender: [{mfargs,{link,start,[<<"bob">>,<<"hunter2">>]}}]',
  'login failed: {function_clause,\n  [{backend,check,\n    [<<"bob">>,<<"hunter2">>],[]}]}',
])('shows no state and no arguments of a process (%#)', (entry) => {
  expect(summary(logged(entry, 10, 'error'))).toEqual([expect.not.stringContaining('hunter2')]);
});

test('what a client chooses stays text on one line, and hides or advises nothing', async () => {
  const words = [
    '\n',
    '\x1b[2J',
    '\x1f',
    "'",
    ' enospc ',
    'Server startup complete',
    'rabbit on node rabbit@b up',
    '> ',
    '":"',
  ];
  const property = fc.property(fc.array(fc.constantFrom(...words), { maxLength: 6 }), (parts) => {
    const entries = [9, 8, 7].map((ago) => logged(`HTTP access denied: user '${parts.join('')}' - invalid`, ago));
    const text = doctor(logged('a real warning', 11) + entries.join(''));
    expect(text).toContain('a real warning');
    expect(text.split('\n').filter((line) => /HTTP access|invalid|enospc/.test(line))).toHaveLength(1);
    expect(['\x1b', '\x1f', 'means that'].filter((part) => text.includes(part))).toEqual([]);
  });
  await fc.assert(property, seeded(40));
});

const symptom: Symptom = {
  check: 'quorum',
  level: 'warning',
  problem: 'queues would lose their majority: events',
  advice: `To find them: ${commandToType('doctor')}`,
  objects: [{ kind: 'queue', vhost: '/', name: 'events' }],
};

test('a finding that points to doctor is explained, or said to be unexplained', () => {
  const cause = logged('__events_1799101834631463128 [osiris_replica_reader:init/1] could not connect replica to b');
  expect(doctor(cause, [symptom])).toMatch(/could not connect replica.*\n.*6000 to 6500.*\n {2}Fix first: quorum/);
  const text = doctor(logged('other events are odd'), [symptom]);
  expect(text).toContain('doctor found no known pattern');
  expect(text).not.toContain('No check failed');
  expect(doctor('', [{ ...symptom, advice: 'Add replicas.' }])).toContain('No check failed');
});

test('a finding leads to the node whose check has failed', () => {
  const down = { node: 'rabbit@b', branches: [{ title: 'its machine', items: [failure('service', 'is stopped')] }] };
  const examined = withWarnings([{ node: 'rabbit@a', branches: [] }, down], new Map(), [symptom], now);
  expect(treeText(examined.slice(0, 1), false)).toContain('Look at rabbit@b first');
  expect(examined[1]).toEqual(down);
  const away: Symptom = { check: 'running', level: 'critical', node: 'rabbit@b', problem: 'is down', advice: '' };
  expect(doctor(logged("queue 'events' in vhost '/': no answer"), [symptom, away])).not.toContain('Fix first');
});

test('epoch times become dates, and their entries can be about clients', async () => {
  const times = await fc.sample(fc.integer({ min: 1e9, max: 4e9 }), seeded(300));
  const dated = filter(
    'checks/facts/scripts/dated-log.sh',
    'with_dates',
    times.map((time) => `${time}000123 [error] <0.1.0> x\n`).join(''),
  );
  expect(dated.trim().split('\n')).toEqual(
    times.map(
      (time) => `${new Date(time * 1000).toISOString().slice(0, 19).replace('T', ' ')}.000123+00:00 [error] <0.1.0> x`,
    ),
  );
  const entries = logEntries(
    '1799101834 [error] <0.1.0> HTTP access denied: x\n{"time":1799101834,"msg":"HTTP access denied: x"}',
  );
  expect(entries.map(isAboutClient)).toEqual([true, true]);
});

test('a finding about the cluster is shown once, with what else is known about its queue', () => {
  const nodes = ['rabbit@a', 'rabbit@b'].map((node) => ({ node, branches: [] }));
  const tie: Symptom = { ...symptom, check: 'policies', level: 'ok', problem: 'x, y tie', advice: 'Merge them.' };
  const text = treeText(withWarnings(nodes, new Map(), [symptom, tie], now), false);
  expect(text.match(/lose their majority|x, y tie|see the report on rabbit@a|no known pattern/g)).toHaveLength(3);
  expect(text).not.toContain('no known pattern');
});

test('equal errors in the excerpt are one line, and the verdict names the warning', () => {
  const problem = `recent errors:${[1, 2, 3].map((at) => `\n2030-01-01 11:59:0${at} <0.${at}.0> refused`).join('')}`;
  const branches = [{ title: 'its machine', items: [{ name: 'log', level: 'warning', problem } as const] }];
  const text = treeText(withWarnings([{ node: 'rabbit@a', branches }], new Map(), [], now), false);
  expect(text).toMatch(
    /errors:\n +at least 3 times, last at 2030-01-01 11:59:03 .*\n.*Read the lines marked ! above: log\.$/,
  );
});

test('explains a damaged segment', () => {
  const entry = "Non-AMQP exit reason '{{badmatch,eof},\n  [{ra_log_segment,prepare_cache,3,\n [{line,385}]}]}'";
  expect(doctor([9, 8, 7].map((ago) => logged(entry, ago)).join(''))).toContain('segment file of a quorum queue');
});

const lost = (operation: string, name: string, cause: string, ago = 10) =>
  logged(`${channelError()}\n${exception(operation, name, cause)}`, ago, 'error');
const badAck = (ago: number) => lost('basic.ack', 'precondition_failed', 'unknown delivery tag 1', ago);

test('shows each kind of client error, however old, and whatever follows it', () => {
  const name = (at: number) => String(at).replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)));
  const flood = Array.from({ length: 5000 }, (_, at) =>
    lost('basic.get', 'not_found', `no queue '${name(at)}' in vhost 'shop'`, 100 - at / 100),
  );
  const kinds = [...'abcdefghijkl'].map((letter) => lost(`x.${letter}`, 'not_allowed', 'odd', 200));
  const boot = logged('Server startup complete; 3 plugins started.', 9000, 'info');
  const tls = logged('TLS server: In state hello received CLIENT ALERT: Fatal - Unknown CA', 300, 'notice');
  const text = doctor([badAck(3 * 3600), boot, tls, ...kinds, ...flood].join(''));
  expect(text).toMatch(/once, 3 h ago, user app from 10.0.0.9: operation basic.ack .* unknown delivery tag 1\n/);
  expect(text).toContain('once, 5 min ago: TLS server');
  expect([/operation x\./g, /no queue/g].map((kind) => text.match(kind)?.length)).toEqual([12, 1]);
});

test('an old error, or one that sound clients cause too, is shown without a warning', () => {
  const text = doctor(badAck(4000) + lost('queue.declare', 'not_found', "no queue 'q' in vhost 'shop'"));
  expect(text).toMatch(/✓ client errors.*\n.*no queue 'q'.*\n.*delivery tag.*\n {2}No check failed\.$/);
  expect(doctor(badAck(10))).toMatch(/! client errors.*\n.*\n.*acknowledge each message only once/);
});

test('a finding comes with the errors of its queue and of the consumers in its virtual host', () => {
  const refused = (queue: string, ago: number) =>
    lost('basic.consume', 'access_refused', `access to queue '${queue}' in vhost 'shop' refused for user 'app'`, ago);
  const about = (vhost: string) =>
    doctor(refused('events', 30) + refused('other', 20) + badAck(10), [
      { ...symptom, objects: [{ kind: 'queue', vhost, name: 'events' }] },
    ]).split('what health reports\n')[1];
  expect(about('shop')).toMatch(/name the queue:\n +once, 30 s ago.*'events'.*\n.*same virtual host.*\n.*delivery tag/);
  expect(about('shop')).not.toMatch(/'other'|no known pattern|Fix first/);
  expect(about('/')).toMatch(/events\n.*no known pattern/);
});

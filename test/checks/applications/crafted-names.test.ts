import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseConsumerTimeouts } from '../../../src/checks/applications/consumer-timeouts.ts';
import { parseDisconnect } from '../../../src/checks/applications/disconnects.ts';
import { parseRefusal, type Refusal } from '../../../src/checks/applications/refusal.ts';
import { latestInLog } from '../../../src/checks/facts/boot-failures.ts';
import { crashReasons } from '../../../src/checks/facts/crash-reasons.ts';
import { explainFailedBoot } from '../../../src/checks/facts/failed-boot.ts';
import { withoutCutEntry } from '../../../src/checks/facts/log-entries.ts';
import { joinNames, namesOf, queueName } from '../../../src/checks/finding.ts';
import { damagedDataIn } from '../../../src/diagnosis/damaged-data.ts';
import { judgeRefusals } from '../../../src/doctor/refused-clients.ts';
import type { FormatOptions } from '../../../src/format/formatter.ts';
import { formatRows } from '../../../src/format/table.ts';
import { loginsIn } from '../../../src/health/name-clients.ts';
import { outageLines } from '../../../src/runs/progress/outage-text.ts';
import type { Outage } from '../../../src/runs/records/outages.ts';
import { script } from '../../../src/ssh/script.ts';
import { clientText } from '../../../src/status/clients.ts';
import { commandLine } from '../../../src/text/advice.ts';
import { seeded, textOf } from '../../helpers/properties.ts';
import { channelError, exception, logged, stamp, wrongType } from './log-lines.ts';

const noon = Date.UTC(2026, 10, 25, 12);
const peer = '10.0.0.9:40112 -> 10.0.0.1:5672';
const amqpError = (facts: string) => `Error on AMQP connection <0.7.0> (${peer}${facts}):`;
const noAccess = `${amqpError(", user: 'admin', state: opening")}\naccess to vhost '/' refused for user 'admin'`;
const damage = '\nBOOT FAILED\n{error,wal_checksum_validation_failure}\n{child,undefined,quorum_queues,';

/** Names that a client may choose: quotes, line ends, and the words that some parser looks for. */
const crafted = textOf(
  [
    ...['x', "'", '"', '\n', '\n', '\\n', '\u2028', ' ', ')', '):\n', '), channel 1:\n', '...', '{"', '":"'],
    ...[", user: 'admin'", ", vhost: '/'", ', state: opening', ', state: running', "' in vhost '/'", "': "],
    ...[`\n${stamp(noon + 9000)}`, '\n2026-11-25 12:00:09.000 [error] <0.9.0> ', noAccess, channelError('admin')],
    ...[wrongType(), exception('x', 'access_refused', "access to vhost '/' refused for user 'admin'")],
    ...["' - invalid credentials", "' can only connect via localhost", "' is down or inaccessible", "' in use"],
    ...['Feature `global_qos` is deprecated', 'Deprecated features: `global_qos`', 'does not support global qos'],
    ...['negotiated frame_max = 1 is lower than the minimum allowed value (8192)', 'connection_forced', 'user_id'],
    ...['missed heartbeats from client', 'client unexpectedly closed TCP connection', '{bad_header,<<22,3,'],
    ...['TLS server: In state x received CLIENT ALERT: Fatal - Unknown CA', "MQTT login failed for user 'admin'"],
    "Consumer 'c' on channel 1 and queue 'q' in vhost '/' has timed out waiting",
    `connection ${peer}: user 'admin' authenticated and granted access to vhost '/'`,
    ...[damage, 'Server startup complete', "You've tried to set x", 'eacces', ' exited with reason: x'],
  ],
  5,
  1,
);
/** The filter drops longer entries. */
const name = crafted.filter((text) => text.split('\n').length < 5);

const asJson = (msg: string, ms: number, level = 'error') =>
  `${JSON.stringify({ time: new Date(ms).toISOString(), level, msg })}\n`;
const format = fc.constantFrom(logged, asJson);

const shell = (program: string, input: string) => execFileSync('sh', ['-c', program], { input, encoding: 'utf8' });

function read(log: string) {
  const lines = shell(`${script('checks/applications/scripts/select-refusals.sh')}select_refusals`, log).split('\n');
  return {
    refusals: lines.flatMap((line) => parseRefusal(line, 'Z') ?? []),
    others: [...lines.flatMap((line) => parseDisconnect(line, 'Z') ?? []), ...parseConsumerTimeouts(lines, 'Z')],
  };
}

/** What doctor says if each refusal has gone on for a while. */
function judged(refusals: readonly Refusal[]) {
  const lasting = refusals.map((one) => ({ ...one, times: [noon - 5000, noon] }));
  const { level, problem, advice = '' } = judgeRefusals('rabbit@mq1', lasting, noon, ['/']);
  // The first command of each line.
  const commands = advice.split('\n').map((line) => /rabbitctl (?:-n \S+ )?([\w-]+)/.exec(line)?.[1]);
  return { level, lines: problem.split('\n').length, commands };
}

const refusedLogin = (login: string, given = '') =>
  `${amqpError(`${given}, state: starting`)}\nPLAIN login refused: user '${login}' - invalid credentials`;
const ofLogin = { level: 'warning', lines: 2, commands: ['list_users', 'change_password', 'log_tail'] };

it('a login name stays the user of one refused login', async () => {
  const property = fc.property(name, format, (login, write) => {
    const { refusals, others } = read(write(refusedLogin(login), noon));
    expect(refusals).toMatchObject([{ user: login, vhost: undefined, code: '403', mayPass: true, times: [noon] }]);
    expect([others, judged(refusals)]).toEqual([[], ofLogin]);
  });
  await fc.assert(property, seeded(80));
});

it('a connection name changes nothing, or at worst hides the entry of its own client', async () => {
  const property = fc.property(name, name, format, (given, login, write) => {
    const closed = write(`closing AMQP connection <0.7.0> (${peer} - ${given})`, noon, 'info');
    const { refusals, others } = read(closed + write(refusedLogin(login, ` - ${given}`), noon));
    const isAmbiguous = /\)(, channel 1)?:\n/.test(`${given},${login}`);
    expect(refusals).toMatchObject(isAmbiguous ? [] : [{ user: login, vhost: undefined, code: '403' }]);
    expect(others).toEqual([]);
  });
  await fc.assert(property, seeded(80));
});

it('the name of a queue or a virtual host stays in its refusal', async () => {
  const property = fc.property(name, format, (text, write) => {
    const queue = `${channelError()}\n${exception('basic.consume', 'not_found', `no queue '${text}' in vhost 'shop'`)}`;
    const vhost = `${amqpError(", user: 'app', state: opening")}\nvhost x${text} not found`;
    const { refusals, others } = read(write(vhost, noon) + write(queue, noon + 1000));
    expect(refusals).toMatchObject([
      { user: 'app', vhost: 'shop', code: '404', mayPass: true },
      { user: 'app', vhost: undefined, code: '530', mayPass: true },
    ]);
    const commands = ['list_vhosts', 'declare_queue', 'log_tail'];
    expect([others, judged(refusals)]).toEqual([[], { level: 'warning', lines: 3, commands }]);
  });
  await fc.assert(property, seeded(80));
});

/** Each has been seen with such names in the logs of real nodes. */
const carriers: readonly ((text: string) => readonly [message: string, level: string])[] = [
  (text) => [refusedLogin(text), 'error'],
  (text) => [`HTTP access denied: user '${text}' - invalid credentials`, 'warning'],
  (text) => [`MQTT connection failed: virtual host '${text}' does not exist`, 'error'],
  (text) => [`STOMP login failed for user '${text}': authentication failed`, 'warning'],
  (text) => [`Accepted MQTT connection 10.0.0.9:1 -> 10.0.0.1:1883 for client ID ${text}`, 'info'],
  (text) => [`connection ${peer} has a client-provided name: ${text}`, 'info'],
];
const carrying = (text: fc.Arbitrary<string>) =>
  fc.tuple(text, fc.constantFrom(...carriers)).map(([one, carry]) => logged(carry(one)[0], noon, carry(one)[1]));

const [selectLines] = /^select_lines\(\).*?^\}$/ms.exec(script('checks/machine/scripts/log-tail.sh')) ?? [];
const started = logged('Server startup complete; 3 plugins started.', noon - 9000, 'info');
const events = { started: /Server startup complete/, failed: /BOOT FAILED/ };

it('no name tells the state of the node, or the reason of a failed boot', async () => {
  const long = fc.tuple(fc.constantFrom(0, 70), crafted).map(([count, text]) => '\n'.repeat(count) + text);
  const property = fc.property(carrying(long), (entry) => {
    const log = shell(`${selectLines}\nselect_lines 60 1`, started + entry);
    expect([latestInLog(log, events), damagedDataIn(log)]).toEqual(['started', undefined]);
    expect(crashReasons(log).filter(({ kind, text }) => kind !== 'error' || text.includes('\n'))).toEqual([]);
    expect(explainFailedBoot(log + logged('\nBOOT FAILED\n{error,odd}', noon + 1000)).reason).toBe('odd');
    expect(loginsIn(started + entry)).toEqual([]);
    const select = `${script('checks/facts/scripts/log-entries.sh')}select_entries 'Deprecated features: '`;
    expect(shell(select, entry)).toBe('');
  });
  await fc.assert(property, seeded(80));
});

it('a cut inside an entry does not make a new entry of its rest', () => {
  const entry = logged(refusedLogin(`\n${noAccess}${'\n'.repeat(3001)}${damage}\n`), noon);
  expect(shell(`${selectLines}\nselect_lines 60 1`, entry)).toBe('');
  const short = logged(refusedLogin(`\n${noAccess}\n`), noon);
  for (const cut of [short.indexOf('PLAIN'), short.indexOf("'\n") + 2].map((at) => short.slice(at))) {
    expect(withoutCutEntry(cut)).toBe('');
    expect(read(shell(`${script('checks/facts/scripts/log-entries.sh')}mark_cut`, cut)).refusals).toEqual([]);
  }
});

it('a login has the user that the broker names', async () => {
  const property = fc.property(name, format, (given, write) => {
    const entry = `connection ${peer} - ${given}: user 'app' authenticated and granted access to vhost '/'`;
    expect(loginsIn(write(entry, noon, 'info'))).toMatchObject([{ user: 'app', host: '10.0.0.9', name: given }]);
  });
  await fc.assert(property, seeded(300));
});

it('in a log of 3.8, where a name can be a whole entry, nothing advises a change', () => {
  const old = (login: string) => `2026-11-25 12:00:00.000 [error] <0.9.0> ${refusedLogin(login)}\n`;
  for (const forged of [noAccess, `${channelError()}\n${wrongType()}`]) {
    const { refusals } = read(old(`x'\n${logged(forged, noon)}${stamp(noon)}`));
    expect(refusals).toHaveLength(2);
    expect(['list_user_permissions', 'log_tail', undefined]).toEqual(expect.arrayContaining(judged(refusals).commands));
  }
  expect(damagedDataIn(logged(damage, noon))).toBe('quorum');
  expect(damagedDataIn(logged(damage, noon) + old('x')), 'before an old log of upgrades').toBe('quorum');
  expect(damagedDataIn(old(`x'\n${logged(damage, noon)}`))).toBeUndefined();
});

it('a name adds no line to a text, a table or an advised command', async () => {
  const table = { columns: ['connection_name', 'user'], streamed: true };
  const property = fc.property(crafted, (text) => {
    const command = commandLine(['printf', '%s', text], '', false);
    const row = formatRows(table, { silent: true } as FormatOptions).row([`${text}\t\x1b`, 'app']);
    const texts = [clientText({ user: text, host: 'h', name: text }), queueName(text, text), joinNames([text])];
    const outage = { kind: 'refused', clients: [{ user: text }], vhost: text, cause: text, back: true, seconds: 1 };
    texts.push(...outageLines([outage as unknown as Outage], 0));
    expect([...texts, command, row.replace('\tapp\n', '')].join()).not.toMatch(/\p{Cc}/u);
    expect(execFileSync('bash', ['-c', command], { encoding: 'utf8' })).toBe(text);
    expect(namesOf([{ kind: 'queue', name: text }])).toEqual([text]);
  });
  await fc.assert(property, seeded(60));
});

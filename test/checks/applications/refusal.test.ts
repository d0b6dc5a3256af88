import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { mergeRefusals, parseRefusal } from '../../../src/checks/applications/refusal.ts';
import { refusalAdvice } from '../../../src/checks/applications/refusal-advice.ts';
import { logExcerpt } from '../../../src/checks/facts/crash-reasons.ts';
import { judgeRefusals } from '../../../src/doctor/refused-clients.ts';
import { script } from '../../../src/ssh/script.ts';
import { seeded, textOf } from '../../helpers/properties.ts';
import { channelError, exception, logged, nodeDown, stamp, wrongType } from './log-lines.ts';

const noon = Date.UTC(2026, 10, 25, 12);
const entry = (head: string, detail: string, at = noon) => logged(`${head}\n${detail}`, at);
const connection = (facts: string) => `Error on AMQP connection <0.7.0> (10.0.0.9:40112 -> 10.0.0.1:5672, ${facts}):`;
const running = connection("vhost: 'shop', user: 'app', state: running").replace(/:$/, ', channel 1:');

function refusalsIn(input: string) {
  const filter = `${script('checks/applications/scripts/select-refusals.sh')}select_refusals`;
  const lines = execFileSync('sh', ['-c', filter], { input, encoding: 'utf8' }).split('\n');
  return mergeRefusals(lines.flatMap((line) => parseRefusal(line, '+0100') ?? []));
}

it.each([
  ['text', entry(channelError(), wrongType())],
  ['single_line', logged(`${channelError()}, ${wrongType()}`, noon)],
  [
    'single_line and a named connection',
    logged(`${channelError('app', '10.0.0.9:1 -> 10.0.0.1:5672 - api')}, ${wrongType()}`, noon),
  ],
  [
    'the time format lager_default',
    entry(channelError(), wrongType()).replaceAll('12:00:00.000000+00:00', '13:00:00.000'),
  ],
  ['colours', entry(channelError(), wrongType()).replace(/.+/g, '\x1b[38;5;160m$&\x1b[0m')],
  ['3.8, in local time', `2026-11-25 13:00:00.000 [error] <0.9.0> ${channelError()}\n${wrongType()}\n`],
  [
    'JSON',
    JSON.stringify({
      time: '2026-11-25 07:00:00.000000-05:00',
      msg: `${channelError()}\n${wrongType()}`,
      pid: '<0.9.0>',
    }),
  ],
])('reads a log with %s', (_, log) => {
  const cause = wrongType().replace(/.*?: /, '');
  expect(refusalsIn(log)).toMatchObject([{ user: 'app', vhost: 'shop', code: '406', cause, times: [noon] }]);
});

it.each([
  ["STOMP login failed for user 'u': this user's access is restricted to localhost", undefined],
  ["MQTT login failed for user 'u', authentication failed: user 'u' - invalid credentials", undefined],
  ["STOMP login failed for user 'u': virtual host 'v' does not exist", 'v'],
])('finds the user in %s', (message, vhost) => {
  expect(refusalsIn(logged(message, noon))).toMatchObject([{ user: 'u', vhost }]);
});

it.each([
  [
    '540',
    false,
    running,
    ` operation basic.consume caused a connection exception not_implemented: "queue 'q' in vhost 'shop' does not support global qos"`,
  ],
  [
    '541',
    false,
    running,
    ' operation queue.declare caused a connection exception internal_error: "Feature `transient_nonexcl_queues` is deprecated.\\nBy default"',
  ],
  ['530', true, connection("user: 'app', state: opening"), "access to vhost 'shop' refused for user 'app'"],
  ['403', true, connection('state: starting'), "PLAIN login refused: user 'app' - invalid credentials"],
  ['406', true, channelError(), exception('tx.commit', 'precondition_failed', 'partial tx completion')],
  ['404', true, channelError(), nodeDown],
])('recognises %s', (code, mayPass, head, detail) => {
  expect(refusalsIn(entry(head, detail))).toMatchObject([{ user: 'app', code, mayPass }]);
});

it.each([
  [running, ' operation none caused a connection exception connection_forced: "Node was put into maintenance mode"'],
  [channelError(), exception('basic.ack', 'precondition_failed', 'unknown delivery tag 7')],
  [channelError(), exception('basic.consume', 'access_refused', "queue 'q' in vhost 'shop' in exclusive use")],
  [channelError(), exception('queue.declare', 'resource_locked', "cannot obtain exclusive access to locked queue 'q'")],
  [channelError(), exception('queue.declare', 'not_found', "no queue 'q' in vhost 'shop'")],
  [channelError(), exception('queue.bind', 'not_found', "no queue 'amq.gen-Xy_1' in vhost 'shop'")],
  [channelError('ops', '<rabbit@mq1.17.5.0>'), exception('basic.get', 'access_refused', 'refused')],
])('ignores what reconnects and requests over HTTP cause: %#', (head, detail) => {
  expect(refusalsIn(entry(head, detail))).toEqual([]);
});

const closing = (peer = '10.0.0.9:40112') => `closing AMQP connection <0.7.0> (${peer} -> 10.0.0.1:5672):`;
const smallFrames = 'negotiated frame_max = 4096 is lower than the minimum allowed value (8192)';
const negotiation = `failed to negotiate connection parameters: ${smallFrames}`;

it.each([
  ['text', entry(closing(), negotiation)],
  ['JSON', JSON.stringify({ time: '2026-11-25 12:00:00.000000+00:00', msg: `${closing()}\n${negotiation}` })],
  [
    'the failed format of 4.1.0',
    `${stamp(noon)}FORMATTER CRASH: {"closing AMQP connection ~tp (~ts):~nfailed to negotiate connection parameters: ~ts",[<0.7.0>,<<"10.0.0.9:40112 -> 10.0.0.1:5672">>,"3s",<<"${smallFrames}">>]}`,
  ],
])('recognises a small frame_max in %s', (_, log) => {
  const found = refusalsIn(log);
  expect(found).toMatchObject([{ code: '530', mayPass: false, cause: `${smallFrames}, last from 10.0.0.9` }]);
  expect(refusalAdvice(found)).toEqual([expect.stringContaining('amqplib')]);
});

it('ignores other closed connections, and keeps the entry after one', () => {
  const closed = entry(closing(), 'client unexpectedly closed TCP connection');
  const next = logged("MQTT connection failed: access refused for user 'app' to vhost 'shop'", noon);
  expect(refusalsIn(closed + logged(closing().slice(0, -1), noon) + next)).toMatchObject([
    { code: 'MQTT', user: 'app', vhost: 'shop', mayPass: true },
  ]);
});

it('an excerpt of the log says why a connection was closed', () => {
  expect(logExcerpt(entry(closing(), negotiation), 5)).toEqual([expect.stringContaining(smallFrames)]);
});

it('takes another wording or generated name for the same refusal, but not another user or queue', () => {
  const same = [
    wrongType('r.0a1b2c3d4e'),
    wrongType('r.ffeeddccbb', "received none but current is the value 'quorum'"),
  ];
  const log = [...same, wrongType('q1'), wrongType('q2')].map((detail) => entry(channelError(), detail)).join('');
  const found = refusalsIn(log + entry(channelError('other'), wrongType('q1')));
  expect(found.map(({ times }) => times.length).toSorted()).toEqual([1, 1, 1, 2]);
});

it('keeps few entries of a client whose frame_max is refused on ever new ports', () => {
  const flood = Array.from({ length: 100 }, (_, n) => entry(closing(`10.0.0.9:${n}`), negotiation, noon + n * 1000));
  expect(refusalsIn(flood.join('')).map(({ times }) => times.length)).toEqual([13]);
});

it('finds a refusal behind a flood of another', () => {
  const flood = Array.from({ length: 11_000 }, (_, ms) => entry(channelError('loop'), wrongType(), noon + 1 + ms));
  const found = refusalsIn(entry(channelError(), wrongType()) + flood.join(''));
  expect(found.map(({ user, times }) => `${user} ${times.length}`)).toEqual(['app 1', 'loop 13']);
});

it('keeps the first entry of each series', () => {
  const series = (start: number) => Array.from({ length: 40 }, (_, n) => noon + (start + n) * 1000);
  const log = [0, 200, 400].flatMap(series).map((at) => entry(channelError(), nodeDown, at));
  const seconds = refusalsIn(log.join(''))[0]?.times.map((time) => (time - noon) / 1000);
  expect(seconds?.slice(0, 4)).toEqual([0, 200, 400, 428]);
});

it.each([
  "home node 'rabbit@mq1' of durable queue 'user_id' in vhost 'shop' is down or inaccessible",
  "queue 'r.0a1b2c3d4e' in vhost 'shop' process is stopped by supervisor",
  "queue 'q' in vhost 'shop' has crashed and failed to restart",
  "failed to perform operation on queue 'q' in vhost 'shop' due to timeout",
])('a declaration is refused while the queue is down: %s', (cause) => {
  const log = entry(channelError(), exception('queue.declare', 'not_found', cause));
  expect(refusalsIn(log)).toMatchObject([{ user: 'app', code: '404', cause, mayPass: true }]);
});

it('keeps any user and queue name', async () => {
  const name = textOf(['q', 'ö', '.', '$&', '(', '<', '"', '/', ' x', "'s"], 8, 1);
  const property = fc.property(name, name, (user, queue) => {
    const found = parseRefusal(`${stamp(noon)}${channelError(user)} ${wrongType(queue)}`, '');
    expect(found).toMatchObject({ user, vhost: 'shop', cause: expect.stringContaining(`queue '${queue}'`) });
  });
  await fc.assert(property, seeded(300));
});

it('doctor fails while a refusal goes on, then warns, then passes', () => {
  const found = refusalsIn([-5000, 0].map((ms) => entry(channelError(), wrongType(), noon + ms)).join(''));
  const levels = [1, 100, 400].map((seconds) => judgeRefusals('rabbit@mq1', found, noon + seconds * 1000).level);
  expect(levels).toEqual(['failed', 'warning', 'ok']);
});

it.each([
  ['postal', 'amqp://HOST/%2Fpostal'],
  ['/shop', "it is called 'shop'"],
  ['%2Fpostal', "it is called '/postal'"],
  ['', 'amqp://HOST/%2F'],
  ['other', 'list_vhosts'],
])('advises for the missing virtual host "%s"', (vhost, advice) => {
  const found = refusalsIn(entry(connection("user: 'app', state: opening"), `vhost ${vhost} not found`));
  expect(String(refusalAdvice(found, ['/', '/postal', 'shop']))).toContain(advice);
});

it('an excerpt of the log says why a channel was closed', () => {
  expect(logExcerpt(entry(channelError(), wrongType()), 5)).toEqual([expect.stringContaining('inequivalent arg')]);
});

it('doctor warns of a client that gives up after a few quick attempts', () => {
  const found = refusalsIn([0, 1, 2, 3, 4].map((n) => entry(channelError(), wrongType(), noon + n * 510)).join(''));
  expect(judgeRefusals('rabbit@mq1', found, noon + 3000).level).toBe('warning');
});

it.each([
  [connection('state: starting'), "PLAIN login refused: user 'app' - invalid credentials", 'change_password app'],
  [
    connection("user: 'app', state: opening"),
    "access to vhost 'shop' refused for user 'app'",
    "set_permissions -p shop app '.*' '.*' '.*'",
  ],
  [
    channelError(),
    exception('basic.consume', 'access_refused', "read access to queue 'q' in vhost 'shop' refused for user 'app'"),
    'set_permissions -p shop app CONFIGURE WRITE READ',
  ],
  [channelError(), exception('basic.consume', 'not_found', "no queue 'q' in vhost 'shop'"), 'declare_queue -p shop q'],
  [channelError(), exception('basic.publish', 'not_found', "no exchange 'x' in vhost 'shop'"), 'declare_exchange'],
])('doctor, but no run, advises how to give a client what it lacks: %#', (head, detail, command) => {
  const found = refusalsIn([-5000, 0].map((ms) => entry(head, detail, noon + ms)).join(''));
  expect(String(judgeRefusals('rabbit@mq1', found, noon).advice)).toContain(command);
  expect(String(refusalAdvice(found))).not.toContain(command);
});

it.each(["vhost 'shop' is down", 'connection limit (0) is reached'])('advises no permissions if %s', (reason) => {
  const cause = `access to vhost 'shop' refused for user 'app': ${reason}`;
  const log = [-5000, 0].map((ms) => entry(connection("user: 'app', state: opening"), cause, noon + ms));
  const found = refusalsIn(log.join(''));
  expect(found).toMatchObject([{ user: 'app', vhost: 'shop' }]);
  expect(judgeRefusals('rabbit@mq1', found, noon).advice).not.toContain('permissions');
});

it.each([
  [17_825_792, /max_message_size = 33554432.*rolling-restart --put/s],
  [600_000_000, /max_message_size.*no limit above 512 MiB\.$/],
])('names max_message_size for a message of %i bytes', (bytes, advice) => {
  const cause = `message size ${bytes} is larger than configured max size 16777216`;
  const found = refusalsIn(entry(channelError(), exception('basic.publish', 'precondition_failed', cause)));
  expect(String(refusalAdvice(found))).toMatch(advice);
});

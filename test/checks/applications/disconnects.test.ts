import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { parseDisconnect } from '../../../src/checks/applications/disconnects.ts';
import { parseRefusal } from '../../../src/checks/applications/refusal.ts';
import { judgeDisconnects } from '../../../src/doctor/lost-connections.ts';
import { script } from '../../../src/ssh/script.ts';
import { stamp } from './log-lines.ts';

const noon = Date.UTC(2026, 10, 25, 12);
const peer = '10.0.0.9:40112 -> 10.0.0.1:5672';
const closing = (more = '', seconds = 3) =>
  `closing AMQP connection <0.7.0> (${peer}${more}, duration: '${seconds}s'):`;
const abrupt = (user: string, seconds = 3) =>
  `${closing(`, vhost: 'shop', user: '${user}'`, seconds)}\nclient unexpectedly closed TCP connection`;
const heartbeat = `${closing()}\nmissed heartbeats from client, timeout: 60s`;

const serverAlert = 'TLS server: In state wait_cert at ssl_handshake.erl:2183 generated SERVER ALERT: Fatal - ';
const withPeer = (reason: string) =>
  `{tls_alert,{any,"${serverAlert}${reason}"}} error during handshake for protocol 'amqp/ssl' and peer 10.0.0.9:51240`;

const asText = (entry: string, at: number) => entry.replace(/^/gm, stamp(at));
const asJson = (msg: string, at: number) => JSON.stringify({ time: new Date(at).toISOString(), msg });

function select(entries: readonly string[], format = asText) {
  const input = `${entries.map((entry, n) => format(entry, noon + 1000 * n)).join('\n')}\n`;
  const filter = `${script('checks/applications/scripts/select-refusals.sh')}select_refusals`;
  return execFileSync('sh', ['-c', filter], { input, encoding: 'utf8' }).split('\n');
}
const parse = (lines: readonly string[]) => lines.flatMap((line) => parseDisconnect(line, '') ?? []);
const problems = (lines: readonly string[], seconds = 10) =>
  judgeDisconnects('rabbit@mq1', parse(lines), noon + 1000 * seconds).map(({ problem }) => String(problem));

it.each([
  [heartbeat, /heartbeats, last 8 s ago: from 10.0.0.9$/],
  [abrupt('app'), /without being closed.*: user app from 10.0.0.9$/],
  [`closing AMQP connection ${peer} (duration: '1ms'):\nTLS client detected on non-TLS AMQP port.`, /TLS.*10.0.0.9$/],
  [`closing AMQP connection <0.7.0> (${peer}):\n{bad_header,<<22,3,1,1,85,1,0,1>>}`, /TLS to a port.*10.0.0.9$/],
  [withPeer('Bad Record MAC\\n {record_type_mismatch,21}'), /reject the node's.*: from 10.0.0.9$/],
  [`${serverAlert}Bad Record MAC\n - {record_type_mismatch,21}`, /reject the node's/],
  [withPeer('Certificate required\\n certificate_required'), /send no TLS certificate.*: from 10.0.0.9$/],
  [withPeer('Certificate Required\\n certificate_required'), /send no TLS certificate.*: from 10.0.0.9$/],
  [`${serverAlert}Handshake Failure\n - no_client_certificate_provided`, /send no TLS certificate/],
  [withPeer('Unknown CA\\n'), /cannot verify.*: from 10.0.0.9$/],
  [`${serverAlert}Bad Certificate\n - selfsigned_peer`, /cannot verify/],
  [withPeer('Certificate Expired\\n'), /have expired.*: from 10.0.0.9$/],
  ['TLS server: In state wait_finished received CLIENT ALERT: Fatal - Unknown CA', /certificate, last 8 s ago$/],
])('warns at the third time of what is no refusal: %#', (entry, problem) => {
  for (const format of [asText, asJson]) {
    const lines = select([entry, entry, entry], format);
    expect(problems(lines)).toEqual([expect.stringMatching(problem)]);
    expect(problems(select([entry, entry], format))).toEqual([]);
    expect(lines.flatMap((line) => parseRefusal(line, '') ?? [])).toEqual([]);
  }
});

it('ignores the port checks of a load balancer', () => {
  expect(select(Array(5).fill(`${closing()}\nclient unexpectedly closed TCP connection`))).toEqual(['']);
});

it('remembers missed heartbeats for longer than the others', () => {
  const lines = select([heartbeat, abrupt('app')].flatMap((entry) => Array(3).fill(entry)));
  expect([10, 600, 4000].map((seconds) => problems(lines, seconds).length)).toEqual([2, 1, 0]);
});

it('keeps few entries of a client whose connections last ever different times', () => {
  expect(parse(select(Array.from({ length: 50 }, (_, n) => abrupt('app', n))))).toHaveLength(13);
});

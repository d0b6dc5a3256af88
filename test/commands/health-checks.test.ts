import { describe, expect, it } from 'vitest';
import { ApiRefused, ApiUnavailable } from '../../src/api/errors.ts';
import checkCertificates from '../../src/commands/check_certificate_expiration.ts';
import quorumCritical from '../../src/commands/check_if_node_is_quorum_critical.ts';
import checkLocalAlarms from '../../src/commands/check_local_alarms.ts';
import checkPortListener from '../../src/commands/check_port_listener.ts';
import checkProtocolListener from '../../src/commands/check_protocol_listener.ts';
import checkRunning from '../../src/commands/check_running.ts';
import checkVirtualHosts from '../../src/commands/check_virtual_hosts.ts';
import { NotOverHttp } from '../../src/errors.ts';
import { booted, instanceOf, runCommand } from './fakes.ts';

const failed = (answer: Readonly<Record<string, unknown>>) =>
  new ApiRefused('failed', { status: 503, answer: { status: 'failed', ...answer } });
const listeners = {
  'GET overview': {
    listeners: [
      { node: 'rabbit@mq1', protocol: 'amqp', ip_address: '::', port: 5672 },
      { node: 'rabbit@mq2', protocol: 'mqtt', ip_address: '::', port: 1883 },
    ],
  },
};
const port = (number: string, answers: Readonly<Record<string, unknown>>) =>
  runCommand(checkPortListener, { args: { port: number }, answers });

describe('404 on an old version must not be read as failure', () => {
  it('check_port_listener reads only the listeners of this node', async () => {
    expect((await port('5672', listeners)).error).toBeUndefined();
    expect((await port('1883', listeners)).error).toMatchObject({ exitCode: 69 });
  });

  it('check_virtual_hosts reads the list of virtual hosts', async () => {
    const state = (first: string) => ({
      'GET whoami': { name: 'ci', tags: ['monitoring'] },
      'GET vhosts': [{ name: 'v', cluster_state: { 'rabbit@mq1': first, 'rabbit@mq2': 'stopped' } }],
    });
    expect((await runCommand(checkVirtualHosts, { answers: state('running') })).error).toBeUndefined();
    const { error } = await runCommand(checkVirtualHosts, { answers: state('stopped') });
    expect(error).toMatchObject({ exitCode: 69, details: { down_vhosts: ['v'] } });
  });

  it('check_local_alarms reads the list of nodes', async () => {
    const nodes = (alarmed: string) => ({
      'GET nodes': [{ name: alarmed, running: true, mem_alarm: true, disk_free_alarm: false }],
    });
    expect((await runCommand(checkLocalAlarms, { answers: nodes('rabbit@mq2') })).error).toBeUndefined();
    const { error } = await runCommand(checkLocalAlarms, { answers: nodes('rabbit@mq1') });
    expect(error).toMatchObject({ exitCode: 69, message: 'Memory alarm on node rabbit@mq1' });
  });

  it('check_local_alarms does not pass if a node without statistics omits its alarms', async () => {
    const answers = { 'GET nodes': [{ name: 'rabbit@mq1', type: 'disc', running: true }] };
    expect((await runCommand(checkLocalAlarms, { answers })).error).toBeInstanceOf(NotOverHttp);
  });

  it('falls back to the node tool if no other request can answer', async () => {
    expect((await runCommand(quorumCritical)).error).toBeInstanceOf(NotOverHttp);
    const { error } = await runCommand(checkProtocolListener, { args: { protocol: 'amqp' } });
    expect(error).toBeInstanceOf(NotOverHttp);
  });
});

describe('a 503 of a health check is its answer, not an outage', () => {
  it('check_port_listener', async () => {
    const answers = { ...listeners, 'GET health/checks/port-listener/9': failed({ missing: 9, ports: [5672] }) };
    const { error } = await port('9', answers);
    expect(error).toMatchObject({ exitCode: 69, details: { missing: '9', ports: [5672] } });
    expect(error?.message).toMatch(/^No listener for port 9 is active on node rabbit@mq1\. .*: 5672$/);
  });

  it('reports the listeners from the check if the user may not list them', async () => {
    const ports = failed({ missing: 9, ports: [5672, 1883] });
    const { error } = await port('9', { 'GET overview': {}, 'GET health/checks/port-listener/9': ports });
    expect(error).toMatchObject({ exitCode: 69, message: expect.stringMatching(/: 1883, 5672$/) });
    const protocols = failed({ missing: 'mqtt', protocols: ['http', 'amqp'] });
    const answers = {
      'GET overview': {},
      'GET health/checks/protocol-listener/mqtt': protocols,
    };
    const other = await runCommand(checkProtocolListener, { args: { protocol: 'mqtt' }, answers });
    expect(other.error).toMatchObject({ exitCode: 69, message: expect.stringMatching(/: amqp, http$/) });
  });

  it('check_if_node_is_quorum_critical names the queues', async () => {
    const queues = [{ name: 'q', readable_name: "queue 'q'", virtual_host: '/', type: 'quorum' }];
    const answers = { 'GET health/checks/node-is-quorum-critical': failed({ queues }) };
    const { error } = await runCommand(quorumCritical, { answers });
    expect(error).toMatchObject({ exitCode: 69, details: { queues } });
  });

  it('check_certificate_expiration names the certificate and its expiry', async () => {
    const files = { certfile: '/mq.pem', certfile_expires_on: ['2026-12-22 4:28:36'], cacertfile: '/ca.pem' };
    const authorities = ['2027-01-02 14:00:00', '2027-01-03 14:00:00'];
    const expired = [
      { port: 5671, protocol: 'amqp/ssl', ...files, cacertfile_expires_on: authorities },
      { port: 15671, protocol: 'https', ...files, cacertfile_expires_on: [] },
    ];
    const answers = {
      'GET health/checks/certificate-expiration/4/weeks': failed({ reason: 'Certificates expiring', expired }),
    };
    const { error } = await runCommand(checkCertificates, { flags: { within: 4, unit: 'weeks' }, answers });
    expect(error?.message.split('\n')).toEqual([
      'Certificates expiring:',
      'port 5671 (amqp/ssl): /mq.pem expires on 2026-12-22 04:28:36; /ca.pem expires on 2027-01-02 14:00:00, 2027-01-03 14:00:00',
      'port 15671 (https): /mq.pem expires on 2026-12-22 04:28:36',
    ]);
    expect(error).toMatchObject({
      details: {
        expired: [{ certfile_expires_on: ['2026-12-22 04:28:36'], purpose: expect.stringContaining('TLS') }, {}],
      },
    });
  });

  describe('check_certificate_expiration, if the answer names no file,', () => {
    const listener = { node: 'rabbit@mq1', port: 5671, protocol: 'amqp/ssl' };
    const expired = [{ ...listener, interface: '::', certfile_expires_on: ['2026-12-22 4:28:36'] }];
    const errorWith = async (listeners: readonly object[], apiOnly = false) => {
      const answers = {
        'GET health/checks/certificate-expiration/4/weeks': failed({ reason: 'Certificates expiring', expired }),
        'GET overview': { listeners },
      };
      return (await runCommand(checkCertificates, { flags: { within: 4, unit: 'weeks' }, answers, apiOnly })).error;
    };

    it('takes it from the listener', async () => {
      const named = (node: string, certfile: string) => ({
        ...listener,
        node,
        ip_address: '::',
        socket_opts: { certfile },
      });
      const error = await errorWith([named('rabbit@mq2', '/other.pem'), named('rabbit@mq1', '/mq.pem')]);
      expect(error?.message).toContain('port 5671 (amqp/ssl): /mq.pem expires on 2026-12-22 04:28:36');
    });

    it('asks the node tool, or else names the setting', async () => {
      expect(await errorWith([])).toBeInstanceOf(NotOverHttp);
      expect((await errorWith([], true))?.message).toContain('port 5671 (amqp/ssl): its certfile expires on');
    });
  });

  it('check_virtual_hosts without names still fails', async () => {
    const answers = { 'GET health/checks/virtual-hosts': failed({ reason: 'vhosts are down' }) };
    const { error } = await runCommand(checkVirtualHosts, { answers });
    expect(error?.message).toContain('vhosts are down');
  });

  it('treats a failing gateway as an outage', async () => {
    const outage = new ApiUnavailable('server', 'no upstream', { reached: true });
    const { error } = await port('5672', { 'GET health/checks/port-listener/5672': outage });
    expect(error).toBe(outage);
  });

  it('does not accept an answer from another service', async () => {
    const { error } = await port('5672', { 'GET health/checks/port-listener/5672': { hello: 'world' } });
    expect(error).toBeInstanceOf(ApiUnavailable);
  });
});

it('check_port_listener: accepts leading zeros and a sign, but not text or 0', async () => {
  const answers = { 'GET health/checks/port-listener/5672': { status: 'ok' } };
  expect((await port('05672', answers)).error).toBeUndefined();
  const validate = (word: string) => instanceOf(checkPortListener, { args: { port: word }, flags: {} }).validate();
  for (const word of ['x', '0', '-5', '5x', '']) expect(() => validate(word)).toThrow('positive integer');
});

it('check_protocol_listener: does not accept a list as a protocol, although newer servers do', async () => {
  const answers = { ...listeners, 'GET health/checks/protocol-listener/amqp%2Chttp': { status: 'ok' } };
  const { error } = await runCommand(checkProtocolListener, { args: { protocol: 'amqp,http' }, answers });
  expect(error).toMatchObject({ exitCode: 69 });
});

it.each([
  ['AMQP', 'amqp'],
  ['amqp0-9-1', 'amqp'],
  ['amqps', 'amqp/ssl'],
  ['mqtt3.1.1', 'mqtt'],
  ['STOMP+TLS', 'stomp/ssl'],
  ['management_ui', 'http'],
  ['distribution/tls', 'clustering/ssl'],
  ['web_mqtt', 'http/web-mqtt'],
  ['webstomp+ssl', 'https/web-stomp'],
  ['amqp0-9_1', 'amqp0-9_1'],
])('check_protocol_listener: %s is %s', async (protocol, name) => {
  const answers = { [`GET health/checks/protocol-listener/${encodeURIComponent(protocol)}`]: { status: 'ok' } };
  const { result } = await runCommand(checkProtocolListener, { args: { protocol }, answers });
  expect(result).toMatchObject({ value: `A listener for protocol ${name} is running on node rabbit@mq1.` });
});

it('check_local_alarms: leaves the answer to the node tool from 4.3 on', async () => {
  expect((await runCommand(checkLocalAlarms, { rabbitmq: '4.3.6' })).passed).toHaveLength(1);
});

it('check_running: passes if the node has booted', async () => {
  const { result } = await runCommand(checkRunning, { answers: booted });
  expect(result).toMatchObject({ value: 'RabbitMQ on node rabbit@mq1 is fully booted and running' });
});

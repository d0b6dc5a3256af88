import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { AmqpSession } from '../../src/amqp/session.ts';

function long(content: Buffer | string): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(Buffer.byteLength(content));
  return Buffer.concat([length, Buffer.from(content)]);
}

function connectionStart(clusterName: string): Buffer {
  const properties = long(Buffer.concat([Buffer.from('\x0ccluster_nameS'), long(clusterName)]));
  const method = Buffer.concat([Buffer.from([0, 10, 0, 10, 0, 9]), properties, long('PLAIN'), long('en_US')]);
  return Buffer.concat([Buffer.from([1, 0, 0]), long(method), Buffer.from([0xce])]);
}

test.each([
  ['prod', true],
  ['prod-2', false],
  ['test', false],
])('a broker named %s gets the password for prod: %s', async (name, getsPassword) => {
  let received = '';
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => {
      socket.write(connectionStart(name));
      socket.once('data', (login) => {
        received = String(login);
        socket.destroy();
      });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const options = { vhost: '/', name: 'test', clusterName: 'prod', warn: () => {} };
  const opened = AmqpSession.open(socket, 'here', { username: 'ops', password: 'hunter2' }, options);
  await expect(opened).rejects.toThrow('no AMQP connection');
  await once(server.close(), 'close');
  expect(received.includes('hunter2')).toBe(getsPassword);
});

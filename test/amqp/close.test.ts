import { once } from 'node:events';
import { createRequire } from 'node:module';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { AmqpSession } from '../../src/amqp/session.js';

const defs = createRequire(import.meta.resolve('amqplib'))('./lib/defs.js');
const frame = (name: string, channel: number, fields = {}): Buffer => defs.encodeMethod(defs[name], channel, fields);

const text = Buffer.from('PLAIN');
const start = { versionMajor: 0, versionMinor: 9, serverProperties: {}, mechanisms: text, locales: text };
const answers = new Map([
  [defs.ConnectionStartOk, frame('ConnectionTune', 0, { channelMax: 10, frameMax: 131072, heartbeat: 0 })],
  [defs.ConnectionOpen, frame('ConnectionOpenOk', 0)],
  [defs.ChannelOpen, frame('ChannelOpenOk', 1, { channelId: Buffer.alloc(0) })],
  [defs.ConfirmSelect, frame('ConfirmSelectOk', 1)],
  [defs.ConnectionClose, frame('ConnectionCloseOk', 0)],
]);

/** Opens a session with a broker that calls `onClose` for channel.close. */
async function session(onClose: (socket: Socket) => void): Promise<AmqpSession> {
  const server = createServer((socket) => {
    let rest = Buffer.alloc(0);
    const read = (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      for (
        ;
        rest.length >= 8 && rest.length >= 8 + rest.readUInt32BE(3);
        rest = rest.subarray(8 + rest.readUInt32BE(3))
      ) {
        const method = rest.readUInt32BE(7);
        if (method === defs.ChannelClose) onClose(socket);
        else socket.write(answers.get(method) ?? '');
      }
    };
    socket.on('error', () => {});
    socket.once('data', () => socket.on('data', read).write(frame('ConnectionStart', 0, start)));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  await once(socket, 'connect');
  return AmqpSession.open(socket, 'mq1', { username: 'ops', password: 'x' }, { vhost: '/', name: 'test', warn() {} });
}

const forced = { replyCode: 320, replyText: 'CONNECTION_FORCED', classId: 0, methodId: 0 };

it.each<[string, boolean, (socket: Socket) => void]>([
  ['answers', true, (socket) => socket.write(frame('ChannelCloseOk', 1))],
  ['ends the socket', false, (socket) => socket.end()],
  ['resets the socket', false, (socket) => socket.resetAndDestroy()],
  ['closes the connection', false, (socket) => socket.write(frame('ConnectionClose', 0, forced))],
])('if the broker %s, a close counts as confirmed: %s', async (_, isConfirmed, onClose) => {
  expect(await (await session(onClose)).close()).toBe(isConfirmed);
});

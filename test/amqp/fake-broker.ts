import { once } from 'node:events';
import { createRequire } from 'node:module';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { AmqpSession } from '../../src/amqp/session.ts';

const defs = createRequire(import.meta.resolve('amqplib'))('./lib/defs.js');
export const frame = (name: string, channel: number, fields = {}): Buffer =>
  defs.encodeMethod(defs[name], channel, fields);

const text = Buffer.from('PLAIN');
const start = { versionMajor: 0, versionMinor: 9, serverProperties: {}, mechanisms: text, locales: text };
const answers = new Map([
  [defs.ConnectionOpen, frame('ConnectionOpenOk', 0)],
  [defs.ChannelOpen, frame('ChannelOpenOk', 1, { channelId: Buffer.alloc(0) })],
  [defs.ConfirmSelect, frame('ConfirmSelectOk', 1)],
  [defs.ConnectionClose, frame('ConnectionCloseOk', 0)],
]);

/** Opens a session with a broker that calls `onClose` for channel.close and proposes this `heartbeat`. */
export async function session(
  onClose: (socket: Socket) => void,
  heartbeat = 0,
  onTuned = (_seconds: number, _socket: Socket) => {},
): Promise<AmqpSession> {
  const server = createServer((socket) => {
    let rest = Buffer.alloc(0);
    const read = (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      for (
        ;
        rest.length >= 8 && rest.length >= 8 + rest.readUInt32BE(3);
        rest = rest.subarray(8 + rest.readUInt32BE(3))
      ) {
        const method = rest[0] === defs.constants.FRAME_METHOD && rest.readUInt32BE(7);
        if (method === defs.ChannelClose) onClose(socket);
        else if (method === defs.ConnectionStartOk)
          socket.write(frame('ConnectionTune', 0, { channelMax: 10, frameMax: 131072, heartbeat }));
        else if (method === defs.ConnectionTuneOk) onTuned(rest.readUInt16BE(17), socket);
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

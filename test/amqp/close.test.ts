import type { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { frame, session } from './fake-broker.ts';

const forced = { replyCode: 320, replyText: 'CONNECTION_FORCED', classId: 0, methodId: 0 };

it.each<[string, boolean, (socket: Socket) => void]>([
  ['answers', true, (socket) => socket.write(frame('ChannelCloseOk', 1))],
  ['ends the socket', false, (socket) => socket.end()],
  ['resets the socket', false, (socket) => socket.resetAndDestroy()],
  ['closes the connection', false, (socket) => socket.write(frame('ConnectionClose', 0, forced))],
])('if the broker %s, a close counts as confirmed: %s', async (_, isConfirmed, onClose) => {
  expect(await (await session(onClose)).close()).toBe(isConfirmed);
});

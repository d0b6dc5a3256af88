import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { Interrupted } from '../../src/errors.ts';
import { api, failure, serveRaw } from './servers.ts';
import { Tunnel } from './tunnel.ts';

// A body without a length is complete only if the server closes the connection.

/** Starts a request, directly or through a tunnel. Its response has no length and has arrived except for the end. */
async function begun(route: 'directly' | 'tunnel' | 'in pieces') {
  let answered = false;
  const { port } = await serveRaw((socket) =>
    socket.once('data', () => socket.write('HTTP/1.1 200 OK\r\n\r\n{"a":1}', () => (answered = true))),
  );
  const tunnel = new Tunnel(port);
  const management =
    route === 'tunnel'
      ? api({ url: 'http://mq1:15672', connect: tunnel.connect })
      : api({ url: `http://127.0.0.1:${port}` });
  const pieces = async function* () {
    yield Buffer.from('{}');
  };
  const error = failure(
    route === 'in pieces'
      ? management.request('POST', path`definitions`, { chunks: pieces })
      : management.request('GET', path`definitions`),
  );
  await expect.poll(() => answered).toBe(true);
  await sleep(50);
  return { management, tunnel, error };
}

test.each(['directly', 'tunnel', 'in pieces'] as const)(
  'closing the client does not complete the body: %s',
  async (route) => {
    const { management, error } = await begun(route);
    await management.close();
    expect(await error).toBeInstanceOf(Interrupted);
  },
);

test('a broken tunnel does not complete the body', async () => {
  const { tunnel, error } = await begun('tunnel');
  tunnel.streams[0]?.destroy(new Error('the SSH connection broke'));
  expect(await error).toMatchObject({ why: 'cut', reached: true });
});

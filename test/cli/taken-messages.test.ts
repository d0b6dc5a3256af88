import { expect, it } from 'vitest';
import { broker } from './broker.ts';
import { run } from './world.ts';

it.each(['csv', 'erlang'])('prints consumed messages as %s even if the version lookup fails', async (formatter) => {
  const message = { payload: 'one\ttwo', payload_encoding: 'string', properties: {} };
  const node = await broker({ 'GET overview': 500, 'POST queues/%2F/q/get': [message] });
  const words = ['get_messages', 'q', '--ack-mode', 'ack_requeue_false', '--formatter', formatter];
  const ran = await run(['--url', node.url, '--api-only', ...words]);
  expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining('one') });
  await node.stop();
});

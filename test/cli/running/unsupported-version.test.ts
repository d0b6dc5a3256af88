import { expect, it } from 'vitest';
import { broker } from '../broker.ts';
import { nodeTool } from '../own-tool.ts';
import { run } from '../world.ts';

/** Runs a command against a broker that lacks most routes, and a node tool that refuses its arguments. */
async function on(version: string, line: string, stderr = '') {
  const server = await broker({
    'GET overview': { node: 'rabbit@mq1', rabbitmq_version: version, erlang_version: '20.3' },
    'GET users': [{ name: 'guest', tags: 'administrator' }],
  });
  const { config } = nodeTool(server.url, { stderr, code: 64 });
  return run([...line.split(' '), '--config', config]);
}

const namesOldest = /supports (RabbitMQ )?3\.8 and later/;

it.each([
  ['3.6.15', 'list_feature_flags', '', 65],
  ['3.6.15', 'declare_queue orders --queue-type quorum', '', 65],
  ['3.6.15', 'status', 'Error: could not recognise command\n', 64],
  ['3.7.28', 'os_env', "Command 'os_env' not found.\n", 64],
])('on %s, %s names the oldest supported version', async (version, line, stderr, code) => {
  expect(await on(version, line, stderr)).toMatchObject({ code, stderr: expect.stringMatching(namesOldest) });
});

it('a command that works on 3.6 says nothing about the version', async () => {
  expect(await on('3.6.15', 'list_users')).toMatchObject({ code: 0, stderr: '' });
});

it('does not blame a supported version', async () => {
  expect(await on('3.8.0', 'list_feature_flags')).toMatchObject({
    code: 65,
    stderr: expect.not.stringMatching(namesOldest),
  });
});

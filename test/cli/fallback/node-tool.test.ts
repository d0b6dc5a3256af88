import { expect, it } from 'vitest';
import { explainMissingCommand } from '../../../src/cli/fallback/node-tool.ts';
import type { Node } from '../../../src/cluster/cluster.ts';
import { Unavailable } from '../../../src/errors.ts';
import { nodeTool } from '../own-tool.ts';
import { run } from '../world.ts';

const node = (version: () => Promise<unknown>) => ({ name: 'rabbit@mq1', version }) as Node;
const on = (rabbitmq: string) => node(async () => ({ rabbitmq, erlang: '27' }));
const silent = node(async () => Promise.reject(new Unavailable('refused')));

it('names the command, the node and its version', async () => {
  expect(await explainMissingCommand('schema_info', on('4.3.6'))).toBe(
    'rabbit@mq1 runs RabbitMQ 4.3.6; schema_info is available up to 4.2.9.',
  );
  expect(await explainMissingCommand('streams grow', on('4.0.5'))).toContain('streams grow is available from 4.2.3 on');
});

it('adds nothing if the command exists and was refused for another reason', async () => {
  expect(await explainMissingCommand('schema_info', on('4.0.5'))).toBeUndefined();
  expect(await explainMissingCommand('status', silent)).toBeUndefined();
});

it('names the versions that have the command if HTTP does not report the version', async () => {
  expect(await explainMissingCommand('peek', silent)).toBe('RabbitMQ has peek from 3.8.10 on.');
  await expect(
    explainMissingCommand(
      'peek',
      node(async () => Promise.reject(new Error('a defect'))),
    ),
  ).rejects.toThrow('a defect');
});

it.each([
  ['log_tail_stream', false],
  ['consume_event_stream', false],
  ['log_tail', true],
])('%s gets the timeout of the environment: %s', async (name, getsTimeout) => {
  const tool = nodeTool('http://127.0.0.1:1');
  await run(['--config', tool.config, '-n', 'rabbit@mq1', name], { env: { RABBITCTL_TIMEOUT: '7' } });
  expect(tool.calls().map(({ words }) => words.includes('--timeout'))).toEqual([getsTimeout]);
});

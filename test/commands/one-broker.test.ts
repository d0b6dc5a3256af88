import { expect, test } from 'vitest';
import startNode from '../../src/commands/start-node.ts';
import stopNode from '../../src/commands/stop-node.ts';
import { run } from '../cli/world.ts';

// test/hosts/second-broker.test.ts tests these commands on real brokers.
test.each(Object.entries({ 'start-node': startNode, 'stop-node': stopNode }))(
  '%s acts only on the named node',
  async (name, definition) => {
    expect(Object.keys(definition.args ?? {})).toEqual(['node']);
    expect(await run([name])).toMatchObject({ code: 64, stdout: '' });
    expect(await run([name, 'rabbit@mq1', 'rabbit@mq2'])).toMatchObject({ code: 64, stdout: '' });
  },
);

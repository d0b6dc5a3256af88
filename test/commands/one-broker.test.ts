import { expect, test } from 'vitest';
import startNode from '../../src/commands/start-node.js';
import stopNode from '../../src/commands/stop-node.js';
import { run } from '../cli/world.js';

// What they do to brokers is tried on real ones: test/hosts/second-broker.test.ts.
test.each(Object.entries({ 'start-node': startNode, 'stop-node': stopNode }))(
  '%s is about one node that is named, and about no other',
  async (name, definition) => {
    expect(Object.keys(definition.args ?? {})).toEqual(['node']);
    expect(await run([name])).toMatchObject({ code: 64, stdout: '' });
    expect(await run([name, 'rabbit@mq1', 'rabbit@mq2'])).toMatchObject({ code: 64, stdout: '' });
  },
);

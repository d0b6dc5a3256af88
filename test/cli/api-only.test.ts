import { expect, it } from 'vitest';
import { commands } from '../surface/snapshot.js';
import { broker } from './broker.js';
import { commandLinesIn } from './example-words.js';
import { nodeTool } from './own-tool.js';
import { run } from './world.js';

// test/hosts/every-tag.test.ts tests HTTP access for each tag. These commands never need a tag.
it.each(commands.filter(({ definition }) => definition.nodeToolOnly === true))(
  '$name: advises any user to remove --api-only, without an HTTP request',
  async ({ name, definition }) => {
    const node = await broker();
    const tool = nodeTool(node.url);
    const example = definition.examples.find((line) => line.includes(name)) ?? '';
    const words = (commandLinesIn(example)[0] ?? []).map((word) => word.replace(/rabbit@\w+/, 'rabbit@mq1'));
    const { code, stderr } = await run(['--config', tool.config, '--api-only', ...words], { input: '{}' });
    expect({ words, code, stderr }).toEqual({ words, code: 69, stderr: expect.stringContaining('--api-only') });
    expect(stderr).toMatch(/Remove --api-only/);
    expect({ calls: tool.calls(), requests: node.requests() }).toEqual({ calls: [], requests: [] });
  },
);

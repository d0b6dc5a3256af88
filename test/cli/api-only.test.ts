import { expect, it } from 'vitest';
import { commands } from '../surface/snapshot.js';
import { broker } from './broker.js';
import { commandLinesIn } from './example-words.js';
import { nodeTool } from './own-tool.js';
import { run } from './world.js';

// What a user may do over HTTP is tried for each tag by test/hosts/every-tag.test.ts; of these no tag is ever asked.
it.each(commands.filter(({ definition }) => definition.nodeToolOnly === true))(
  '$name: with --api-only the way out is told, whoever asks: nothing is asked over HTTP',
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

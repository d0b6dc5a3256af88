import { expect, it } from 'vitest';
import { NodeToolCommand } from '../../src/cli/base-command.ts';
import { isCaption } from '../../src/cli/help/help.ts';
import { commands } from '../surface/snapshot.ts';
import { broker } from './broker.ts';
import { commandLinesIn } from './example-words.ts';
import { nodeTool } from './own-tool.ts';
import { run } from './world.ts';

// test/hosts/every-tag.test.ts tests HTTP access for each tag. These commands never need a tag.
it.each(commands.filter(({ definition }) => definition.prototype instanceof NodeToolCommand))(
  '$name: advises any user to remove --api-only, without an HTTP request',
  async ({ name, definition }) => {
    const node = await broker();
    const tool = nodeTool(node.url);
    const words = firstExample(name, definition.examples);
    const { code, stderr } = await run(['--config', tool.config, '--api-only', ...words], { input: '{}' });
    expect({ words, code, stderr }).toEqual({ words, code: 69, stderr: expect.stringContaining('--api-only') });
    expect(stderr).toMatch(/Remove --api-only/);
    expect({ calls: tool.calls(), requests: node.requests() }).toEqual({ calls: [], requests: [] });
  },
);

const withTool = commands.filter(({ definition }) => definition.tool !== undefined);

it('a command that declares HTTP sends a request before it asks for the node tool', async () => {
  const node = await broker();
  const { config } = nodeTool(node.url);
  const withoutRequest: string[] = [];
  for (const { name, definition } of withTool.filter(({ definition }) => definition.needs.via === 'http')) {
    const before = node.seen.length;
    const words = firstExample(name, definition.examples);
    const { stderr } = await run(['--config', config, '--api-only', ...words], { input: '{}' });
    if (node.seen.length === before && stderr.includes('--api-only')) withoutRequest.push(name);
  }
  expect(withoutRequest).toEqual([]);
});

function firstExample(name: string, examples: readonly string[]): readonly string[] {
  const example = examples.find((line) => !isCaption(line) && line.includes(name)) ?? '';
  return (commandLinesIn(example)[0] ?? []).map((word) => word.replace(/rabbit@\w+/, 'rabbit@mq1'));
}

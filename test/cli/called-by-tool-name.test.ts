import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { commandsOfTool, toolsWithCommand } from '../../src/cli/parsing/command-table.ts';
import { invokedTool, type Tool, tools } from '../../src/cli/process/program.ts';
import { inventory } from '../surface/inventory.ts';
import { broker } from './broker.ts';
import { builtTool } from './built-tool.ts';
import { nodeTool } from './own-tool.ts';
import { ended, runTool, start } from './run-tool.ts';
import { table } from './world.ts';

let tool = '';
beforeAll(async () => {
  tool = await builtTool();
});

const folder = () => mkdtempSync(join(tmpdir(), 'rabbitctl-links-'));
const links = (...argv: readonly string[]) => runTool(tool, ['install-links', ...argv]);
/** Runs rabbitctl through a link, as a shell does. */
const called = (file: string, ...argv: readonly string[]) => ended(start(file, argv));

describe('called by the name of a tool', () => {
  it('it has the commands of that tool, and their help', async () => {
    const place = folder();
    await links(place);
    const plugins = join(place, 'rabbitmq-plugins');
    expect(await called(plugins, 'list', '--help')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('\nUSAGE\n  rabbitmq-plugins list '),
    });
    const help = await called(plugins, 'help');
    expect(help.stdout).toMatch(/^USAGE\n {2}rabbitmq-plugins /);
    expect(help.stdout).toMatch(/^ {2}is_enabled /m);
    expect(help.stdout).not.toContain('list_queues');
    const other = await called(plugins, 'list_queues');
    expect(other).toMatchObject({
      code: 64,
      stdout: '',
      stderr: expect.stringMatching(/^Error: Command 'list_queues' not found\./),
    });
    expect(await called(join(place, 'rabbitmq-queues'), 'grow')).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('Usage: rabbitmq-queues grow '),
    });
    expect(await called(join(place, 'rabbitmq-streams'), 'grow')).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('Usage: rabbitmq-streams grow '),
    });
    // rabbitctl also does not ask the node for a plugin command of that name.
    expect(await called(plugins, '-n', 'rabbit@127.0.0.2', 'list_queues')).toMatchObject({
      code: 64,
      stderr: other.stderr,
    });
    expect(await called(join(place, 'rabbitmqctl'), 'health')).toMatchObject({ code: 64 });
    // A two-word rabbitmqadmin command whose first word is another tool's command.
    expect(await called(join(place, 'rabbitmqctl'), 'list', 'queues')).toMatchObject({
      code: 64,
      stderr: expect.stringContaining("Did you mean 'list_queues'?"),
    });
    expect(await called(join(place, 'rabbitmq-upgrade'))).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('USAGE\n  rabbitmq-upgrade '),
    });
    const node = await broker({ 'GET users': [{ name: 'alice', tags: [] }] });
    expect(await called(join(place, 'rabbitmqctl'), '--url', node.url, '-q', 'list_users')).toMatchObject({
      code: 0,
      stdout: 'user\ttags\nalice\t[]\n',
    });
  });

  it('a script gets no notes, unless it gives --debug', async () => {
    const place = folder();
    await links(place);
    const { config } = nodeTool('http://127.0.0.1:1', { stdout: 'theirs\n', stderr: 'their warning\n' });
    const words = ['--config', config, 'list_users'];
    const theirs = { code: 0, stdout: 'theirs\n', stderr: 'their warning\n' };
    expect(await called(join(place, 'rabbitmqctl'), ...words)).toMatchObject(theirs);
    expect((await called(join(place, 'rabbitmqctl'), '--debug', ...words)).stderr).toContain('Asking the node');
    expect((await runTool(tool, words)).stderr).toContain('Asking the node');
    expect(await runTool(tool, ['-q', ...words])).toMatchObject(theirs);
  });

  it('each tool has the same commands as in RabbitMQ', () => {
    const wrong = inventory
      .filter(({ name }) => name !== 'help')
      .flatMap(({ name, tools: known }) => {
        const owners = tools.filter((each) => commandsOfTool(each, table).names.includes(name));
        // Two tools have `grow`, so it has two rows.
        const all = inventory.filter((each) => each.name === name).flatMap((each) => each.tools);
        return owners.toSorted().join() === [...new Set([...known, ...all])].toSorted().join()
          ? []
          : [`${name}: ${owners}`];
      });
    expect(wrong).toEqual([]);
  });

  it('grow is a different command for queues and for streams', async () => {
    const load = async (name: Tool) => (await commandsOfTool(name, table).load('grow')).tool;
    expect(await load('rabbitmq-queues')).toBe('rabbitmq-queues');
    expect(await load('rabbitmq-streams')).toBe('rabbitmq-streams');
    expect(
      toolsWithCommand({
        name: 'grow',
        summary: '',
        section: '',
        tool: 'rabbitmq-queues',
        risky: false,
        inEveryTool: false,
        shortSwitches: [],
        valueOptions: [],
      }),
    ).toEqual(['rabbitmq-queues']);
  });

  it.each<readonly [string, object, string | undefined]>([
    [
      'a link of Node',
      { argv: ['/usr/bin/node', '/usr/local/bin/rabbitmqctl'], argv0: 'node', versions: {} },
      'rabbitmqctl',
    ],
    [
      'a link of the executable',
      { argv: ['bun', '/$bunfs/root/rabbitctl'], argv0: './rabbitmq-queues', versions: { bun: '1' } },
      'rabbitmq-queues',
    ],
    ['rabbitctl', { argv: ['/usr/bin/node', '/usr/local/bin/rabbitctl'], argv0: 'node', versions: {} }, undefined],
    ['another name', { argv: ['/usr/bin/node', '/x/rabbitmqctl2'], argv0: 'node', versions: {} }, undefined],
  ])('%s', (_, run, expected) => {
    expect(invokedTool(run as never)).toBe(expected);
  });
});

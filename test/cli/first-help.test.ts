import { describe, expect, test } from 'vitest';
import { firstCommands, sectionNames } from '../../src/cli/declaration/topics.ts';
import { RabbitHelp } from '../../src/cli/help/help.ts';
import { commandsOfTool, findCommand } from '../../src/cli/parsing/command-table.ts';
import { withTargetHint } from '../../src/cli/printing/failure.ts';
import { tools } from '../../src/cli/process/program.ts';
import { emptyConfig } from '../../src/config/config-file.ts';
import { parseConfig } from '../../src/config/config-parser.ts';
import { resolveSettings, type SettingsFlags } from '../../src/config/settings.ts';
import { Unavailable } from '../../src/errors.ts';
import { run, table } from './world.ts';

const missingIn = (text: string) => table.names.filter((name) => !text.includes(`\n  ${name} `));

test('the first screen leaves two of 24 rows for the prompts, and names real commands', async () => {
  const { stdout } = await run(['help']);
  expect(stdout.trimEnd().split('\n').length).toBeLessThanOrEqual(22);
  expect(table.names).toEqual(expect.arrayContaining(firstCommands.flatMap(([names]) => names.split(', '))));
  for (const name of ['join_cluster', 'reset', 'forget_cluster_node', 'add-node']) expect(stdout).toContain(name);
  expect(await run([])).toEqual({ code: 64, stdout: '', stderr: stdout });
});

test.each([30, 40, 80, 200])('the pages fit %i columns', (columns) => {
  const help = new RabbitHelp(table.config, { isTTY: true, columns });
  const text = help.firstScreen(table) + help.exitCodesHelp() + help.sectionHelp('Access control', table);
  expect(text).toContain('list_permissions');
  expect(text.split('\n').filter((line) => line.length > columns)).toEqual([]);
});

test('help --all lists every command, and so do the sections together', async () => {
  for (const help of ['help', '--help']) expect(missingIn((await run([help, '--all'])).stdout)).toEqual([]);
  const pages = await Promise.all(sectionNames.map((name) => run(['help', name])));
  expect(pages.filter(({ code }) => code !== 0)).toEqual([]);
  expect(missingIn(pages.map(({ stdout }) => stdout).join(''))).toEqual([]);
});

test('help exit-codes has the codes and their exceptions', async () => {
  expect((await run(['help', 'exit-codes'])).stdout).toMatch(/77 +login refused.*delete_queue +64/s);
});

test('help connect has the path of the config file, a valid sample and real variables', async () => {
  const env = { XDG_CONFIG_HOME: '/nonexistent/xdg' };
  const { stdout } = await run(['help', 'connect'], { env });
  expect(stdout).toContain('/nonexistent/xdg/rabbitctl/config.toml');
  const { config } = await parseConfig(/^SAMPLE\n(.*?)^\S/ms.exec(stdout)?.[1] ?? '', '/config.toml');
  expect(config.clusters.get('prod')?.nodes).toEqual(['rabbit@mq1']);
  expect(stdout).toMatch(/RABBITCTL_USERNAME.*docs.reference.config\.md/s);
  expect((await run(['help', 'login'], { env })).stdout).toBe(stdout);
  expect((await run(['-C', 'prod', 'settings'], { env })).stderr).toMatch(/xdg.rabbitctl.config\.toml.*help connect/s);
});

test('help upgrade begins with the upgrade of a cluster', async () => {
  expect((await run(['help', 'upgrade'])).stdout).toMatch(/rolling-upgrade.*check-upgrade.*drain/s);
});

test.each(tools)('finds every command of %s by the long and the short name', async (tool) => {
  const own = commandsOfTool(tool, table);
  for (const command of own.names) {
    for (const word of [tool, tool.replace('rabbitmq-', '')]) {
      const { name = '', argv } = findCommand(['-n', 'a@b', word, '-q', command, 'x'], table);
      expect(await table.load(name)).toBe(await own.load(command));
      expect(argv).toEqual(['-n', 'a@b', '-q', 'x']);
    }
  }
  for (const words of [
    ['help', tool],
    [tool, 'help'],
    [tool, '--help'],
  ])
    expect((await run(words)).stdout).toContain(`rabbitctl ${tool} COMMAND`);
});

test.each([
  ['queues grwo', "Did you mean 'queues grow'?"],
  ['rabbitmq-queues grwo', "Did you mean 'rabbitmq-queues grow'?"],
  ['rabbitmq-queues reset', "Did you mean 'rabbitmqctl reset'?"],
  ['diagnostics', 'help rabbitmq-diagnostics lists'],
  ['help exit-code', "Did you mean 'help exit-codes'?"],
  ['login', "Did you mean 'connect'?"],
  ['config show', 'help connect'],
  ['-n rabbit@lap login', "Did you mean 'connect'?"],
  ['-v', 'Did you mean --version?'],
])('%s names the next step', async (line, hint) => {
  expect(await run(line.split(' '))).toMatchObject({ code: 64, stderr: expect.stringContaining(hint) });
});

test.each(['constructor', '__proto__', 'toString'])('%s is an unknown word like any other', async (word) => {
  const lines = [
    'W',
    'W x',
    'x W',
    'W_x',
    'help W',
    'help W x',
    'queues W',
    '--W',
    'version --client --W',
    'version --client --formatter W',
  ];
  for (const line of lines) expect((await run(line.replace('W', word).split(' '))).code, line).toBe(64);
});

describe('the hint for a node that does not answer', () => {
  const hintFor = (flags: SettingsFlags) => {
    const settings = resolveSettings({
      flags,
      env: {},
      config: emptyConfig,
      machine: { hostname: 'lap', user: 'ops' },
    });
    return (withTargetHint(new Unavailable('no answer'), settings, flags.node) as Unavailable).hint;
  };

  test('explains how to reach a remote cluster', () => {
    expect(hintFor({})).toContain('Use -n rabbit@HOST or --url URL.');
    expect(hintFor({ node: 'mq1' })).toBe(
      'mq1 is taken as mq1@lap. Did you mean -n rabbit@mq1, or the virtual host -p mq1?',
    );
  });

  test.each([{ node: 'rabbit' }, { node: 'rabbit@mq1' }, { url: 'http://mq1:15672' }, { ssh: 'mq1' }])(
    'is absent for %j',
    (flags) => {
      expect(hintFor(flags)).toBeUndefined();
    },
  );
});

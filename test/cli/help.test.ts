import { existsSync, mkdirSync, mkdtempSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { guideOf, locateGuide } from '../../src/cli/declaration/topics.ts';
import { RabbitHelp } from '../../src/cli/help/help.ts';
import { commandsOfTool } from '../../src/cli/parsing/command-table.ts';
import { tools } from '../../src/cli/process/program.ts';
import { commands, table } from '../surface/snapshot.ts';
import { root } from '../surface/source-imports.ts';
import { commandLinesIn } from './example-words.ts';
import { run } from './world.ts';

const onTerminal = (columns: number) => new RabbitHelp(table.config, { isTTY: true, columns });
const helpOf = (name: string, help = new RabbitHelp(table.config)) => {
  const found = commands.find((each) => each.name === name);
  if (found === undefined) throw new Error(`there is no ${name}`);
  return help.commandHelp(name, found.definition, true);
};

describe('on a terminal', () => {
  it.each(commands)('help of $name fits 80 columns and names every argument and option', ({ name, args, flags }) => {
    const text = helpOf(name, onTerminal(80));
    expect(text.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(text).toMatch(/\nUSAGE\n {2}rabbitctl\s.*\nEXAMPLES\n {2}\S.*\nNEEDS\n {2}\S.*\nGUIDE\n {2}\S/s);
    expect(text).not.toMatch(/(OPTIONS\n.*\nEXAMPLES|--\S+ (VALUE|TO|ON|FOR|AFTER|BEFORE|INTO|FROM)\b)/s);
    for (const [key] of args) expect(text).toContain(`\n  ${key.toUpperCase()}`);
    for (const [key] of flags) expect(text).toMatch(new RegExp(`\\n {2}(-., )?--(no-)?${key}\\s`));
  });

  it.each([30, 40, 80])('the lists of commands and options fit %i columns', (columns) => {
    const help = onTerminal(columns);
    const lines = (help.overview(table) + help.globalOptionsHelp()).split('\n');
    expect(lines.filter((line) => line.length > columns)).toEqual([]);
  });

  it('a shell reads a wrapped example like the original', () => {
    const [, line = ''] = /^EXAMPLES\n(.*?)\n\n/ms.exec(helpOf('publish_message', onTerminal(80))) ?? [];
    expect(line).toContain(' \\\n');
    expect(commandLinesIn(line.replaceAll('\\\n', ' ')).flat()).toContain('{"delivery_mode":2}');
  });
});

describe('full help', () => {
  const all = helpOf('plugins list');
  it.each([
    ['help', 'plugins', 'list', '--all'],
    ['plugins', 'list', '--help', '--all'],
    ['list_queues', '--help', '--all'],
    ['help', 'list_queues', '--all'],
  ])('%s %s %s %s', async (...words) => {
    const { code, stdout } = await run(words);
    expect({ code, stdout }).toEqual({ code: 0, stdout: words.includes('plugins') ? all : helpOf('list_queues') });
  });

  it('--all has no effect outside help', async () => {
    for (const words of [
      ['list_users', '--all'],
      ['delete_queue', '--all', '--', '--help'],
    ])
      expect(await run(words)).toMatchObject({ code: 64, stderr: expect.stringContaining('--all') });
  });
});

describe('commands of two words', () => {
  it.each([[['help', 'plugins']], [['plugins', '--help']]])('%j lists them', async (words) => {
    const { code, stdout, stderr } = await run(words);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(
      /^USAGE\n {2}rabbitctl plugins COMMAND .*\n {2}plugins is_enabled {3}.*\n {2}plugins list /s,
    );
  });

  it.each([
    [['help', 'list', 'queues'], "Did you mean 'list_queues'?"],
    [['help', 'plugins', 'lis'], "Did you mean 'plugins list'?"],
    [['plugins'], 'needs a subcommand'],
  ])('%j', async (words, stderr) => {
    expect(await run(words)).toMatchObject({ code: 64, stdout: '', stderr: expect.stringContaining(stderr) });
  });
});

const linkTo = (program: string, tool: string): string => {
  const link = join(mkdtempSync(join(tmpdir(), 'rabbitctl-called-')), tool);
  symlinkSync(program, link);
  return link;
};

describe('called by the name of a tool', () => {
  const program = process.argv[1] ?? '';
  afterEach(() => {
    process.argv[1] = program;
  });

  it.each(tools)('%s shows its own commands', async (tool) => {
    process.argv[1] = linkTo(program, tool);
    const known = commandsOfTool(tool, table);
    for (const name of known.names) {
      const whole = table.names.includes(name) ? name : `${tool.replace('rabbitmq-', '')} ${name}`;
      const text = helpOf(whole);
      expect(text).not.toMatch(/^ +rabbitctl /m);
      expect(text.replaceAll(/ \\\n\s*|\s+/g, ' ')).toMatch(new RegExp(`EXAMPLES .*${tool} (-n \\S+ )?${name}( |$)`));
    }
  });

  it('rabbitmq-plugins enable keeps the name of the plugin', () => {
    process.argv[1] = linkTo(program, 'rabbitmq-plugins');
    expect(helpOf('plugins enable')).toContain('\n  rabbitmq-plugins -n rabbit@mq1 enable rabbitmq_shovel\n');
  });
});

describe('the guide', () => {
  const pages = [...new Set(commands.map(({ definition }) => guideOf(definition)))].filter(
    (guide) => !guide.startsWith('https:'),
  );

  it('exists and is part of the npm package', async () => {
    const {
      default: { files },
    } = await import('../../package.json', { with: { type: 'json' } });
    expect(pages.filter((page) => !existsSync(join(root, page)))).toEqual([]);
    // npm always includes README.md.
    expect(files).toContain('docs');
    expect(pages.filter((page) => page !== 'README.md' && !page.startsWith('docs/'))).toEqual([]);
  });

  it('is named by its path in this installation', () => {
    const place = realpathSync(mkdtempSync(join(tmpdir(), 'rabbitctl-guide-')));
    for (const folder of ['bin', 'docs', 'share/doc/rabbitctl/docs'])
      mkdirSync(join(place, folder), { recursive: true });
    for (const file of ['bin/rabbitctl', 'docs/monitor.md', 'share/doc/rabbitctl/docs/monitor.md'])
      writeFileSync(join(place, file), '');
    const program = join(place, 'bin/rabbitctl');
    const node = { argv: ['node', program], execPath: '/usr/bin/node', versions: {} } as unknown as NodeJS.Process;
    const bun = { argv: [], execPath: program, versions: { bun: '1' } } as unknown as NodeJS.Process;
    expect(locateGuide('docs/monitor.md', node)).toBe(`${place}/docs/monitor.md`);
    expect(locateGuide('docs/monitor.md', bun)).toBe(`${place}/share/doc/rabbitctl/docs/monitor.md`);
    expect(locateGuide('docs/runs.md', bun)).toBe("docs/runs.md in rabbitctl's sources");
    expect(locateGuide('https://www.rabbitmq.com/docs/cli', bun)).toBe('https://www.rabbitmq.com/docs/cli');
  });
});

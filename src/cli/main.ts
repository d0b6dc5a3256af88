import type { Config } from '@oclif/core';
import { commandLine, isTopic } from './bridge.js';
import { calledAs } from './called-as.js';
import { reportFailure } from './failure.js';
import { type Outside, outsideWith } from './outside.js';
import { type TableOfCommands, tableOf } from './table-of-commands.js';

/** Runs a command line and resolves to its exit code. Loads only the command that the line names. */
export async function main(words: readonly string[], config: Config, outside: Outside): Promise<number> {
  const tool = calledAs();
  const all = tableOf(config);
  const table = tool === undefined ? all : (await import('./tool-commands.js')).commandsOfTool(tool, all);
  return dispatch(words, table, outside);
}

async function dispatch(words: readonly string[], table: TableOfCommands, outside: Outside): Promise<number> {
  if (words[0] === '__complete') {
    const { runCompletion } = await import('./completion/run-completion.js');
    return runCompletion(words.slice(1), table, outside);
  }
  // The same rewrite as in rabbitmqctl.ex.
  if (words[0] === '--auto-complete')
    return words.length === 1 ? 0 : dispatch(['autocomplete', ...words.slice(1)], table, outside);
  const { name, argv, before } = commandLine(words, table);
  if (name === undefined) return withoutCommand(argv, table, outside);
  if (name === 'help') return help(argv, table, outside);
  if (!table.names.includes(name)) {
    if (argv.some(asksHelp) && isTopic(name, table)) return help(words, table, outside);
    const [{ mayBeOfPlugin, unknownCommand }, { unknownOption }, { wordsForNode }] = await Promise.all([
      import('./unknown-command.js'),
      import('./unknown-option.js'),
      import('./plugin-command.js'),
    ]);
    const option = unknownOption(words, before, table);
    if (option !== undefined) return reportFailure(option, undefined, outside, argv);
    const asked = wordsForNode(words, before, table.tool, outside.env);
    const forTool = mayBeOfPlugin(name, argv, table) ? asked : undefined;
    if (forTool === undefined) {
      return reportFailure(unknownCommand(name, argv, table, asked !== undefined), undefined, outside, argv);
    }
    return runCommand('on-node', forTool, table, outside);
  }
  return runCommand(name, argv, table, outside);
}

/** Avoids oclif's static `run`, which reloads the Config and cannot pass the streams and the signal. */
async function runCommand(
  name: string,
  argv: readonly string[],
  table: TableOfCommands,
  outside: Outside,
): Promise<number> {
  const command = await table.load(name);
  return new command([...argv], table.config, outsideWith(outside, { commands: table.names }))._run();
}

/**
 * Handles `--version` and `--help`. With neither, prints the usage to stderr and exits with 64, like rabbitmqctl. Under
 * a node tool's name, `--version` runs its `version` command.
 */
async function withoutCommand(argv: readonly string[], table: TableOfCommands, outside: Outside): Promise<number> {
  if (argv.includes('--version') && table.names.includes('version') && table.tool !== undefined)
    return dispatch(['version', ...argv.filter((word) => word !== '--version')], table, outside);
  if (argv.includes('--version')) {
    outside.stdout.write(`${table.config.version}\n`);
    return 0;
  }
  if (argv.some(asksHelp)) return help([], table, outside);
  const { noSuchOption } = await import('./unknown-option.js');
  const mistyped = noSuchOption(argv);
  if (mistyped !== undefined) return reportFailure(mistyped, undefined, outside, argv);
  const { RabbitHelp } = await import('./help.js');
  outside.stderr.write(new RabbitHelp(table.config, outside.stderr).overview(table));
  return 64;
}

const asksHelp = (word: string): boolean => ['--help', '-h', '-?'].includes(word);

async function help(words: readonly string[], table: TableOfCommands, outside: Outside): Promise<number> {
  const { name, argv } = commandLine(words, table);
  if (name !== undefined && table.names.includes(name)) return runCommand(name, ['--help'], table, outside);
  const { RabbitHelp } = await import('./help.js');
  const pages = new RabbitHelp(table.config, outside.stdout);
  const namesTopic = isTopic(name, table) && commandLine(argv, table).name === undefined;
  if (name === undefined || name === 'help') outside.stdout.write(pages.overview(table));
  else if (name === 'options') outside.stdout.write(pages.ofGlobalOptions());
  else if (namesTopic) outside.stdout.write(pages.ofTopic(name, table));
  else {
    const { unknownCommand } = await import('./unknown-command.js');
    return reportFailure(unknownCommand(name, argv, table), undefined, outside, argv);
  }
  return 0;
}

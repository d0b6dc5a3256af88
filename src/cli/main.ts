import { isatty } from 'node:tty';
import type { Config } from '@oclif/core';
import { foldFor } from '../format/prose.ts';
import { fileError } from '../system/file-error.ts';
import { skipCurrentDirectory } from '../system/platform.ts';
import { unescapedWords } from '../system/windows-words.ts';
import { isTopic, splitCommandLine } from './parsing/bridge.ts';
import {
  type CommandTable,
  commandsOfTool,
  createCommandTable,
  findCommand,
  toolNamed,
} from './parsing/command-table.ts';
import { exitOnLocalFailure, reportFailure } from './printing/failure.ts';
import { type CliProcess, overrideProcess } from './process/process.ts';
import { invokedTool, programPath, typedWords } from './process/program.ts';

/** Runs a command line and resolves to its exit code. Loads only the command that the line names. */
export async function main(words: readonly string[], config: Config, proc: CliProcess): Promise<number> {
  const tool = invokedTool();
  const all = createCommandTable(config);
  const table = tool === undefined ? all : commandsOfTool(tool, all);
  return dispatch(words, table, proc);
}

async function dispatch(words: readonly string[], table: CommandTable, proc: CliProcess): Promise<number> {
  if (words[0] === '__complete') {
    const { runCompletion } = await import('./completion/run-completion.ts');
    return runCompletion(words.slice(1), table, proc);
  }
  // The same rewrite as in rabbitmqctl.ex.
  if (words[0] === '--auto-complete')
    return words.length === 1 ? 0 : dispatch(['autocomplete', ...words.slice(1)], table, proc);
  const { name, argv, before } = findCommand(words, table);
  if (name === undefined) return runWithoutCommand(argv, table, proc);
  if (name === 'help') return showHelp(argv, table, proc);
  if (!table.names.includes(name)) {
    if (argv.some(isHelpFlag) && (isTopic(name, table) || toolNamed(name, table))) return showHelp(words, table, proc);
    const [{ mayBePluginCommand, unknownCommand }, { unknownOption }, { buildOnNodeArgv }] = await Promise.all([
      import('./parsing/unknown-command.ts'),
      import('./parsing/unknown-option.ts'),
      import('./parsing/unknown-command.ts'),
    ]);
    const option = unknownOption(words, before, table);
    if (option !== undefined) return reportFailure(option, undefined, proc, argv);
    const onNodeArgv = buildOnNodeArgv(words, before, table.tool, proc.env);
    const forTool = mayBePluginCommand(name, argv, table) ? onNodeArgv : undefined;
    if (forTool === undefined) {
      return reportFailure(unknownCommand(name, argv, table, onNodeArgv !== undefined), undefined, proc, argv);
    }
    return runCommand('on-node', forTool, table, proc);
  }
  return runCommand(name, argv, table, proc);
}

/** Avoids oclif's static `run`, which reloads the Config and cannot pass the streams and the signal. */
async function runCommand(
  name: string,
  argv: readonly string[],
  table: CommandTable,
  proc: CliProcess,
): Promise<number> {
  const command = await table.load(name);
  const run = (inner: CliProcess): Promise<number> =>
    new command([...argv], table.config, overrideProcess(inner, { commands: table.names }))._run();
  // After other arguments, --help may belong to a program that the command runs.
  return command.paged || isHelpFlag(argv[0] ?? '') ? paged(argv, proc, run) : run(proc);
}

/** Loads the pager only if all three streams are terminals. */
async function paged(
  argv: readonly string[],
  proc: CliProcess,
  work: (proc: CliProcess) => Promise<number>,
): Promise<number> {
  const onTerminal = proc.stdinIsTerminal && proc.stdout.isTTY && proc.stderr.isTTY;
  if (!onTerminal || argv.some(isNoPagerFlag)) return work(proc);
  return (await import('./process/pager.ts')).withPager(proc, work);
}

const isNoPagerFlag = (word: string): boolean => /^--(no[-_]pager|pager=false)$/.test(word);

/**
 * Handles `--version` and `--help`. With neither, prints the usage to stderr and exits with 64, like rabbitmqctl. Under
 * a node tool's name, `--version` runs its `version` command.
 */
async function runWithoutCommand(argv: readonly string[], table: CommandTable, proc: CliProcess): Promise<number> {
  if (argv.includes('--version') && table.names.includes('version') && table.tool !== undefined)
    return dispatch(['version', ...argv.filter((word) => word !== '--version')], table, proc);
  if (argv.includes('--version')) {
    proc.stdout.write(`${table.config.version}\n`);
    return 0;
  }
  if (argv.some(isHelpFlag)) return showHelp(argv, table, proc);
  const { unknownGlobalOption } = await import('./parsing/unknown-option.ts');
  const mistyped = unknownGlobalOption(argv);
  if (mistyped !== undefined) return reportFailure(mistyped, undefined, proc, argv);
  const { RabbitHelp } = await import('./help/help.ts');
  proc.stderr.write(new RabbitHelp(table.config, proc.stderr).firstScreen(table));
  return 64;
}

const isHelpFlag = (word: string): boolean => ['--help', '-h', '-?'].includes(word);

async function showHelp(words: readonly string[], table: CommandTable, proc: CliProcess): Promise<number> {
  const { name: typed, argv } = findCommand(words, table);
  const name = (await import('./declaration/topics.ts')).connectWords.includes(typed ?? '') ? 'connect' : typed;
  if (name !== undefined && table.names.includes(name))
    return runCommand(name, ['--help', ...argv.filter((word) => word === '--all' || isNoPagerFlag(word))], table, proc);
  const text = await helpText(name, argv, table, proc);
  if (text === undefined) {
    const { unknownHelpTopic } = await import('./parsing/unknown-command.ts');
    return reportFailure(unknownHelpTopic(typed ?? '', argv, table), undefined, proc, argv);
  }
  return paged(argv, proc, async ({ stdout }) => {
    stdout.write(text);
    return 0;
  });
}

/** Returns the page for a word that is not a command, or undefined if no page has that name. */
async function helpText(
  name: string | undefined,
  argv: readonly string[],
  table: CommandTable,
  proc: CliProcess,
): Promise<string | undefined> {
  const { RabbitHelp } = await import('./help/help.ts');
  const pages = new RabbitHelp(table.config, proc.stdout);
  // --list-commands is rabbitmqctl's option.
  const wantsAll = argv.includes('--all') || argv.includes('--list-commands');
  if (name === undefined || name === 'help') return wantsAll ? pages.overview(table) : pages.firstScreen(table);
  if (name === 'options') return pages.globalOptionsHelp();
  const second = splitCommandLine(argv, table).name;
  const typed = second === undefined ? name : `${name} ${second}`;
  if (/^exit[-_ ]codes$/.test(typed)) return pages.exitCodesHelp();
  if (isTopic(typed, table)) return pages.topicHelp(typed, table);
  const tool = toolNamed(typed, table);
  return pages.sectionHelp(typed, table) ?? (tool && pages.toolHelp(commandsOfTool(tool, table)));
}

/** Runs `main` in this process: handles signals, closed pipes and the exit code. process.exit would cut piped output. */
export async function start(config: Config, loadAllCode?: () => void): Promise<void> {
  const outputError = catchWriteErrors();
  process.on('uncaughtExceptionMonitor', exitOnLocalFailure);
  if (invokedTool() !== undefined && process.env.RABBITCTL_ASKS !== undefined) return refuseRecursion();
  const interruption = new AbortController();
  const onSignal = () => interruption.abort();
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  process.env.RABBITCTL_PROGRAM = programPath();
  skipCurrentDirectory();
  foldFor(process.stdout);
  const words = unescapedWords(typedWords());
  const { proc, closeStdin, endsSoon } = wrapProcess(interruption.signal);
  process.exitCode = await main(words, config, loadAllCode ? overrideProcess(proc, { loadAllCode }) : proc);
  // Printing a result reports a full disk itself; printing help does not.
  const error = await outputError();
  if (error !== undefined && process.exitCode === 0)
    process.exitCode = await reportFailure(fileError(error, 'the output', 'write'), undefined, proc, words);
  closeStdin();
  process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
  if (words[0] === '__complete') endCompletion();
  if (endsSoon() && interruption.signal.aborted)
    setTimeout((await import('./process/watchdog.ts')).dropAbandonedWork, 100).unref();
}

/** Keeps failed writes from crashing the process. The returned function resolves to the error of stdout, if it had one. */
function catchWriteErrors(): () => Promise<Error | undefined> {
  let failure: Error | undefined;
  process.stderr.on('error', () => {});
  // @oclif/core adds a listener that throws every error but EPIPE.
  process.stdout.removeAllListeners('error');
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // A reader that closes the pipe early (`| head -1`) is not an error.
    if (error.code !== 'EPIPE' && error.code !== 'ECONNRESET') failure ??= error;
  });
  // A stream emits its error in the next turn of the event loop.
  return () => new Promise((resolve) => setImmediate(() => resolve(failure)));
}

/** stdin opens on first use. It must then be closed, or a pipe that its writer keeps open keeps the process alive. */
function wrapProcess(signal: AbortSignal): { readonly proc: CliProcess; closeStdin(): void; endsSoon(): boolean } {
  let endsSoon = false;
  let stdin: CliProcess['stdin'] | undefined;
  const proc: CliProcess = {
    env: process.env,
    get stdin() {
      stdin ??= process.stdin;
      return stdin;
    },
    stdinIsTerminal: isatty(0),
    stdout: process.stdout,
    stderr: process.stderr,
    signal,
    endSoonOnSignal(after) {
      endsSoon = true;
      return watchForSignals(after);
    },
  };
  return { proc, closeStdin: () => stdin?.destroy(), endsSoon: () => endsSoon };
}

/** Starts the watchdog after some ms. Bun's threads cannot get signals. */
function watchForSignals(after: number): () => void {
  if (process.versions.bun !== undefined || !process.features.inspector) return () => {};
  let started: Promise<(() => void) | undefined> | undefined;
  const timer = setTimeout(() => {
    // A system that refuses a thread is no reason to fail the command.
    started = import('./process/watchdog.ts').then(({ startWatchdog }) => startWatchdog()).catch(() => undefined);
  }, after).unref();
  return () => {
    clearTimeout(timer);
    void started?.then((stop) => stop?.());
  };
}

/** A pending DNS lookup would hold the shell's prompt for seconds, and even process.exit waits for it. */
function endCompletion(): void {
  const hasPendingLookup = process.getActiveResourcesInfo().includes('GetAddrInfoReqWrap');
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), hasPendingLookup ? 0 : 100).unref();
}

/** rabbitctl called a node tool that is a link to rabbitctl. The line is the one that machines/broker/scripts/find-tool.sh prints for a missing tool. */
function refuseRecursion(): void {
  process.stderr.write('rabbitctl-cannot: rabbitmq-missing\n');
  process.exitCode = 69;
}

import { type Command, CommandHelp, type Config, Help } from '@oclif/core';
import { defaultConfigFile } from '../../config/config-file.ts';
import type { Environment } from '../../config/flags-and-env.ts';
import { connectVariables } from '../../config/variables.ts';
import { optionGroups } from '../../run-options/flag-kinds.ts';
import type { CommandClass } from '../declaration/command.ts';
import { displayedFlagName, ownFlags, usageLine } from '../declaration/command-syntax.ts';
import {
  actions,
  connectExamples,
  exitCodeExceptions,
  exitCodes,
  firstCommands,
  guideOf,
  locateGuide,
  type Section,
  sampleConfig,
  sectionNames,
  sections,
  sectionWords,
  upgradeCommands,
} from '../declaration/topics.ts';
import { globalFlags } from '../flags/global.ts';
import type { Flag } from '../flags/input.ts';
import { valueName } from '../flags/value-names.ts';
import type { CommandSummary, CommandTable } from '../parsing/command-table.ts';
import { displayedCommandName, programName } from '../process/program.ts';
import { commandRequirements } from './requirements.ts';

/** oclif's help, with commands grouped by section. Each method returns plain text that fits the stream's width. */
export class RabbitHelp extends Help {
  protected override CommandHelpClass = RabbitCommandHelp;
  readonly #onTerminal: boolean;

  constructor(
    config: Config,
    { isTTY = false, columns }: { readonly isTTY?: boolean; readonly columns?: number } = {},
  ) {
    super(config, { maxWidth: Math.max(columns || 80, 30), stripAnsi: true });
    this.#onTerminal = isTTY;
  }

  /** Lists the overrides only with `all`, because each blocker names its own. */
  commandHelp(name: string, command: CommandClass, all = false, env: Environment = {}): string {
    const page = helpPage(name, command);
    const groups = page.groups.filter(({ title }) => all || title !== 'OVERRIDES');
    const cached = this.config.findCommand(command.id, { must: true });
    // In a pipe an example is one line.
    const examples = page.examples.map((line) => {
      if (isCaption(line)) return this.wrap(line.slice(2), 4).replaceAll(/^/gm, '# ');
      return this.#onTerminal ? wrapExample(line, this.opts.maxWidth - 2) : line;
    });
    const overrides = `A blocker names its --allow-… option, if it has one. To list them all:\n${programName()} help ${name} --all\n\n`;
    const reach = groups.some(({ title }) => title === 'OVERRIDES') ? `${reachOfOverrides}\n\n` : '';
    const footer = `${groups.length < page.groups.length ? overrides : reach}${programName()} help options lists the global options.`;
    return paragraphs(
      this.wrap(page.summary, 0),
      this.wrap(page.description, 0),
      this.formatCommand({ ...cached, page: { ...page, examples, groups } }),
      command.explainsLogin ? this.#loginHelp(defaultConfigFile(env)) : '',
      this.wrap(footer, 0),
    );
  }

  /** Fits 80×24 with the shell's prompt. Under a node tool's name, lists all commands as that tool does. */
  firstScreen(table: CommandTable): string {
    if (table.tool !== undefined) return this.overview(table);
    const program = programName();
    const introduction = [
      'Inspects, configures, restarts and upgrades RabbitMQ clusters from any machine.',
      `Usage: ${program} [-n rabbit@HOST | --url URL | -C CLUSTER] COMMAND …`,
    ];
    const more = [
      [`${program} help COMMAND`, 'one command; also: help connect, options, exit-codes'],
      [`${program} help --all`, `all ${table.names.length} commands, with those of RabbitMQ's tools`],
      [`${program} help SECTION`, sectionNames.join(', ')],
    ] as const;
    return paragraphs(
      this.wrap(introduction.join('\n'), 0),
      this.indent(this.#columns(firstCommands)),
      this.#columns(more),
    );
  }

  /** Lists all commands by section. */
  overview(table: CommandTable): string {
    const program = programName();
    return paragraphs(
      this.section('USAGE', this.wrap(`${program} [--node NODE] [--cluster CLUSTER] COMMAND …`)),
      ...this.#sections(table, () => true),
      this.wrap(`${program} help COMMAND describes a command; ${program} help options lists the global options.`, 0),
    );
  }

  /** Lists the sections with this word or title. Returns undefined if they have no commands. */
  sectionHelp(typed: string, table: CommandTable): string | undefined {
    const plain = (text: string) => text.toLowerCase().replace(/[-_]/g, ' ');
    const lists = this.#sections(table, (key) => [sectionWords[key], sections[key]].map(plain).includes(plain(typed)));
    if (lists.length === 0) return undefined;
    const related = plain(typed) === 'upgrade' ? upgradeCommands.flatMap((name) => table.describe(name) ?? []) : [];
    return paragraphs(
      this.#commands('Upgrade of a whole cluster:', related),
      ...lists,
      this.wrap(`${programName()} help COMMAND describes a command.`, 0),
      plain(typed).startsWith('configuration') ? this.#connectPointer() : '',
    );
  }

  /** `configFile` is the default path on this machine. */
  #loginHelp(configFile: string): string {
    const login =
      'Each command takes its user from options, variables or the config file, in this order. A terminal asks for a missing password. Without a user, rabbitctl tries guest, and then SSH.';
    return paragraphs(
      this.wrap(login, 0),
      this.section('WITHOUT A SAVED CLUSTER', connectExamples.map((line) => `${programName()} ${line}`).join('\n')),
      this.section('VARIABLES', this.#columns(Object.entries(connectVariables))),
      this.section('CONFIG FILE', configFile),
      this.section('SAMPLE', sampleConfig),
      this.section('ALL KEYS AND VARIABLES', locateGuide('docs/reference/config.md')),
      this.wrap(
        'Paths are relative to the file. The command settings shows each value and its origin, and doctor tests the connection.',
        0,
      ),
    );
  }

  #connectPointer(): string {
    return this.wrap(`${programName()} help connect explains logins, variables and config.toml.`, 0);
  }

  /** Lists a table that holds the commands of one node tool. */
  toolHelp(table: CommandTable): string {
    return paragraphs(
      this.section('USAGE', this.wrap(`${programName()} ${table.tool} COMMAND …`)),
      ...this.#sections(table, () => true),
    );
  }

  exitCodesHelp(): string {
    return paragraphs(
      this.section('EXIT CODES', this.#columns(exitCodes)),
      this.section('EXCEPTIONS', this.#columns(exitCodeExceptions)),
      this.wrap('If the node tool answers, its exit code is passed on.', 0),
    );
  }

  /** Lists the commands of a topic such as `plugins`. */
  topicHelp(topic: string, table: CommandTable): string {
    const names = table.names.filter((name) => name.startsWith(`${topic} `));
    const others = { ...table, names: table.names.filter((name) => !names.includes(name)) };
    return paragraphs(
      this.section('USAGE', this.wrap(`${programName()} ${topic} COMMAND …`)),
      this.#commands(
        'COMMANDS',
        names.flatMap((name) => table.describe(name) ?? []),
      ),
      ...this.#sections(others, (key) => sectionWords[key] === topic),
      this.wrap(`${programName()} help ${topic} COMMAND describes a command.`, 0),
    );
  }

  globalOptionsHelp(): string {
    const shown = Object.entries<Flag>(globalFlags).filter(([, flag]) => !flag.hidden);
    return paragraphs(
      this.section('GLOBAL OPTIONS', renderColumns(this, this.opts.maxWidth, shown.map(optionLine))),
      this.#connectPointer(),
    );
  }

  #columns(rows: HelpPage['options']): string {
    return renderColumns(this, this.opts.maxWidth, rows);
  }

  #sections(table: CommandTable, isWanted: (section: Section) => boolean): readonly string[] {
    const commands = table.names.flatMap((name) => table.describe(name) ?? []);
    const commandsIn = (key: Section) => commands.filter(({ section }) => section === key);
    return (Object.keys(sections) as Section[])
      .filter((key) => isWanted(key) && commandsIn(key).length > 0)
      .map((key) => this.#commands(`${sections[key]}:`, commandsIn(key)));
  }

  /** In a pipe a command is one line, for grep. */
  #commands(title: string, commands: readonly CommandSummary[]): string {
    if (commands.length === 0) return '';
    const maxWidth = this.#onTerminal ? this.opts.maxWidth : Number.POSITIVE_INFINITY;
    const rows = commands.map(({ name, summary }) => [name, summary] as const);
    return this.section(this.wrap(title, 0), renderColumns(new Help(this.config, { maxWidth }), maxWidth, rows));
  }
}

/** The sections of a HelpPage, from which the manual page and the reference are made, too. */
class RabbitCommandHelp extends CommandHelp {
  protected override sections(): ReturnType<CommandHelp['sections']> {
    const { page } = this.command as Command.Loadable & { readonly page: HelpPage };
    return Object.entries({
      USAGE: this.wrap(page.usage.replace('Usage: ', '')),
      EXAMPLES: page.examples.join('\n'),
      ACTIONS: renderColumns(this, this.opts.maxWidth, page.actions),
      ARGUMENTS: renderColumns(this, this.opts.maxWidth, page.arguments),
      ...Object.fromEntries(
        page.groups.map(({ title, options }) => [title, renderColumns(this, this.opts.maxWidth, options)]),
      ),
      NEEDS: page.needs.map((need) => this.wrap(need, 4).replaceAll('\n', '\n  ')).join('\n'),
      GUIDE: locateGuide(page.guide),
    }).map(([header, body]) => ({ header, generate: () => body }));
  }
}

const paragraphs = (...texts: readonly string[]): string => `${texts.filter((text) => text !== '').join('\n\n')}\n`;

/** Renders two columns, or each description below its name if the names are too wide. */
function renderColumns(help: Pick<Help, 'renderList'>, width: number, rows: HelpPage['options']): string {
  const multiline = rows.some(([name]) => name.length + 20 > width);
  return help.renderList(
    rows.map(([name, text]) => [name.trim(), text]),
    { indentation: 4, multiline },
  );
}

export const isCaption = (example: string): boolean => example.startsWith('# ');

/** Breaks a wide example between words, so that a shell still reads it as one command. */
function wrapExample(example: string, width: number): string {
  if (example.length <= width) return example;
  const lines: string[] = [];
  for (const word of example.match(/(?:[^\s'"]+|'[^']*'|"[^"]*")+/g) ?? []) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + word.length + 5 <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines.join(' \\\n  ');
}

export interface HelpPage {
  readonly summary: string;
  /** Empty if the command has none. */
  readonly description: string;
  readonly usage: string;
  /** Of an operation: `plan`, `resume` and so on. */
  readonly actions: readonly (readonly [string, string])[];
  readonly arguments: readonly (readonly [string, string])[];
  readonly options: readonly (readonly [string, string])[];
  /** The same options under their headings. */
  readonly groups: readonly { readonly title: string; readonly options: HelpPage['options'] }[];
  readonly needs: readonly string[];
  readonly examples: readonly string[];
  /** A URL or a file in docs/. */
  readonly guide: string;
}

/** Collects a command's help for the terminal, the manual page and docs/reference. */
export function helpPage(name: string, command: CommandClass): HelpPage {
  const flags = Object.entries(ownFlags(command));
  // A few options need no headings.
  const titleOf = ({ helpGroup }: Flag) => (flags.length > 4 && helpGroup) || optionGroups[0];
  const groups = optionGroups
    .map((title) => ({ title, options: flags.filter(([, flag]) => titleOf(flag) === title).map(optionLine) }))
    .filter(({ options }) => options.length > 0);
  const action = Object.values(command.args).find(({ takesAction }) => takesAction);
  // An argument without choices names an object, and runs without the word `run`.
  const isTaken = (word: string) => action !== undefined && (action.choices?.includes(word) ?? word !== 'run');
  return {
    summary: command.summary,
    description: command.description ?? '',
    usage: usageLine(name, command),
    actions: actions.filter(([word]) => isTaken(word)),
    arguments: Object.entries(command.args).map(([key, spec]) => [key.toUpperCase(), spec.description ?? '']),
    options: groups.flatMap(({ options }) => options),
    groups,
    needs: commandRequirements(name, command),
    examples: command.examples.map((line) =>
      line.replaceAll(/\brabbitctl /g, `${programName()} `).replace(` ${name}`, ` ${displayedCommandName(name)}`),
    ),
    guide: guideOf(command),
  };
}

/** Returns an option's syntax (`-p, --vhost VHOST`) and description. */
export function optionLine([name, spec]: readonly [string, Flag]): readonly [string, string] {
  const letter = spec.char === undefined ? '    ' : `-${spec.char}, `;
  const preset =
    (typeof spec.default !== 'string' && typeof spec.default !== 'number') || spec.description?.includes('default')
      ? ''
      : ` (default ${spec.default})`;
  return [
    `${letter}--${displayedFlagName(name, spec)}${spec.type === 'option' ? ` ${valueName(name, spec)}` : ''}`,
    `${spec.description}${preset}`,
  ];
}

const reachOfOverrides =
  'An --allow-… option covers every finding of its kind until the run ends, also on other nodes and after a resume. With --via, an --allow-… option that you give to resume covers only the current hop or migration. To accept only the findings that a pause has named, use resume --accept.';

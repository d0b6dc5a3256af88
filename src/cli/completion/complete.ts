import type { CommandClass, Flags } from '../declaration/command.ts';
import { allFlags, displayedFlagName, ownFlags } from '../declaration/command-syntax.ts';
import { helpTopics } from '../declaration/topics.ts';
import { globalFlags } from '../flags/global.ts';
import type { Flag } from '../flags/input.ts';
import { normaliseDashes, respelled, splitShortOptions, takesNextWord, valueOptionsOf } from '../parsing/bridge.ts';
import { type CommandTable, commandsOfTool, findCommand, toolNamed } from '../parsing/command-table.ts';
import { mayOffer } from '../parsing/idle-options.ts';
import type { CliProcess } from '../process/process.ts';
import type { PartialLine } from './candidates.ts';
import { type Candidate, type Candidates, findCandidates, matchPrefix, noCandidates } from './candidates.ts';
import { sourceOfArgument, sourceOfFlag } from './sources.ts';

/** Returns the completions of the prefix `typed`, which follows `words`. */
export async function complete(
  words: readonly string[],
  typed: string,
  table: CommandTable,
  proc: CliProcess,
): Promise<Candidates> {
  const { name, argv } = findCommand(words, table);
  if (name === undefined) return completeBeforeCommand(words, typed, table, proc);
  // `help`, and `help plugins`.
  if (name === 'help') {
    const { found } = completeCommandName(argv.map((word) => `${respelled(word, table)} `).join(''), typed, table);
    const topics = [...(argv.length === 0 ? helpTopics : [])]
      .filter(([topic]) => topic.startsWith(typed) && !found.some(({ word }) => word === topic))
      .map(([word, description]) => ({ word, description }));
    return { found: [...found, ...topics] };
  }
  // Every command of rabbitmq-plugins already has two words.
  const tool = name === 'plugins' ? undefined : toolNamed(name, table);
  if (tool !== undefined) return completeCommandName('', typed, commandsOfTool(tool, table));
  if (!table.names.includes(name)) return completeCommandName(`${name} `, typed, table);
  const command = await table.load(name);
  return completeInCommand(command, argv, typed, proc);
}

function completeBeforeCommand(
  words: readonly string[],
  typed: string,
  table: CommandTable,
  proc: CliProcess,
): Promise<Candidates> | Candidates {
  const parsed = parsePartialLine(words, globalFlags);
  if (parsed.pending !== undefined) return completeFlagValue(parsed.pending, '', typed, parsed, proc);
  if (typed.startsWith('-')) return completeOption(typed, parsed, globalFlags, {}, proc);
  return completeCommandName('', typed, table);
}

/** `prefix` is `plugins ` when completing a subcommand of `plugins`. */
function completeCommandName(prefix: string, typed: string, table: CommandTable): Candidates {
  const found = new Map<string, Candidate>();
  for (const known of [...table.names, ...(prefix === '' ? ['help'] : [])]) {
    if (!known.startsWith(prefix)) continue;
    const [name = '', ...subcommand] = known.slice(prefix.length).split(' ');
    const word = table.tool === undefined ? withTypedSeparator(name, typed) : name;
    if (!word.startsWith(typed)) continue;
    const description = subcommand.length > 0 ? `${word} ${subcommand.join(' ')} …` : table.describe(known)?.summary;
    if (!found.has(word)) found.set(word, { word, ...(description !== undefined && { description }) });
  }
  return { found: [...found.values()] };
}

/** Shells drop a candidate that does not begin with the typed text, so `list-q` gets `list-queues`. */
function withTypedSeparator(name: string, typed: string): string {
  const separator = typed.match(/[-_]/g)?.at(-1);
  if (separator === undefined || name.startsWith(typed)) return name;
  return name.replace(/[-_]/g, (_, at: number) => (/[-_]/.test(typed[at] ?? '') ? typed.charAt(at) : separator));
}

function completeInCommand(
  command: CommandClass,
  argv: readonly string[],
  typed: string,
  proc: CliProcess,
): Promise<Candidates> | Candidates {
  const specs = allFlags(command);
  const args = Object.entries(command.args);
  const parsed = parsePartialLine(
    argv,
    specs,
    args.some(([, spec]) => spec.verbatim === true),
  );
  if (parsed.pending !== undefined) return completeFlagValue(parsed.pending, '', typed, parsed, proc, specs);
  if (typed.startsWith('-') && !parsed.onlyWords) {
    const offered = Object.entries(specs).filter(([name]) => mayOffer(command, parsed.words, name));
    return completeOption(typed, parsed, Object.fromEntries(offered), ownFlags(command), proc);
  }
  const last = args.at(-1);
  const next = args[parsed.words.length] ?? (last?.[1].multiple === true ? last : undefined);
  if (next === undefined) return noCandidates;
  const source = sourceOfArgument(next[0], next[1], parsed.words);
  return findCandidates(source, typed, { parsed, proc, taken: next[1].multiple === true ? parsed.words : [] });
}

/** Completes an option name, or the value after `--option=`. */
function completeOption(
  typed: string,
  parsed: PartialLine,
  specs: Flags,
  own: Flags,
  proc: CliProcess,
): Promise<Candidates> | Candidates {
  const [, flag, value] = /^--([^=]+)=(.*)$/s.exec(typed) ?? [];
  if (flag !== undefined)
    return completeFlagValue(normaliseDashes(`--${flag}`).slice(2), `--${flag}=`, value ?? '', parsed, proc, specs);
  const names = [...new Set([...Object.keys(own), ...Object.keys(specs)])].filter(
    (name) => name in specs && (specs[name]?.hidden !== true || name === 'vhost'),
  );
  const offered = names.filter((name) => !parsed.flags.has(name));
  const found = offered
    .map((name) => ({ word: `--${displayedFlagName(name, specs[name])}`, description: specs[name]?.description ?? '' }))
    .filter(({ word }) => word.startsWith(normaliseDashes(typed)));
  if (!typed.startsWith('--no-')) return { found: found.filter(({ word }) => word !== '--vhost' || 'vhost' in own) };
  return matchPrefix(
    typed,
    names.filter((name) => specs[name]?.type === 'boolean' && specs[name].allowNo).map((name) => `--no-${name}`),
  );
}

async function completeFlagValue(
  flag: string,
  prefix: string,
  typed: string,
  parsed: PartialLine,
  proc: CliProcess,
  specs: Readonly<Record<string, Flag>> = globalFlags,
): Promise<Candidates> {
  const spec = specs[flag];
  if (spec === undefined || spec.type !== 'option') return noCandidates;
  const { found, files } = await findCandidates(sourceOfFlag(flag, spec, parsed.flags), typed, {
    parsed,
    proc,
    taken: [],
  });
  return {
    found: found.map((candidate) => ({ ...candidate, word: `${prefix}${candidate.word}` })),
    ...(files !== undefined && { files }),
  };
}

/** Parses the arguments up to the cursor, excluding the command name. */
function parsePartialLine(
  argv: readonly string[],
  specs: Readonly<Record<string, Flag>>,
  untilFirstWord = false,
): PartialLine {
  const valueOptions = valueOptionsOf(specs);
  const letters = new Map(Object.entries(specs).map(([name, { char }]) => [`-${char}`, name]));
  const nameOf = (option: string): string => letters.get(option) ?? option.replace(/^--(no-)?/, '');
  const words: string[] = [];
  const flags = new Map<string, string>();
  let onlyWords = false;
  for (let index = 0; index < argv.length; index++) {
    const word = argv[index] ?? '';
    if (onlyWords || !word.startsWith('-') || word === '-') {
      words.push(word);
      onlyWords ||= untilFirstWord;
    } else if (word === '--') {
      onlyWords = true;
    } else {
      const [, long, value] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [];
      const options =
        long === undefined ? splitShortOptions(normaliseDashes(word), valueOptions) : [normaliseDashes(long)];
      for (const option of options) flags.set(nameOf(option), value ?? '');
      if (long !== undefined) continue;
      const last = nameOf(options.at(-1) ?? '');
      if (takesNextWord(normaliseDashes(word), valueOptions)) {
        if (index + 1 === argv.length) return { words, flags, pending: last, onlyWords };
        flags.set(last, argv[++index] ?? '');
      } else if (!word.startsWith('--') && valueOptions.has(options.at(-1) ?? '')) {
        // `-nrabbit@mq1`: the value follows the letter.
        flags.set(last, word.slice(options.length + 1));
      }
    }
  }
  return { words, flags, onlyWords };
}

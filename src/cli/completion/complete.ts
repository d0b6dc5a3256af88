import type { CommandClass } from '../base-command.js';
import { commandLine } from '../bridge.js';
import { globalFlags } from '../global-flags.js';
import type { Flag } from '../input.js';
import type { Outside } from '../outside.js';
import { allFlags, type Flags, ownFlags } from '../specs.js';
import type { TableOfCommands } from '../table-of-commands.js';
import { shownName } from '../usage.js';
import { dashed } from '../value-options.js';
import { beginningWith, type Candidate, type Candidates, noCandidates } from './candidates.js';
import { type Given, given } from './given.js';
import { sourceOfArgument, sourceOfFlag } from './sources.js';
import { candidatesOf } from './values.js';

/** Returns the completions of the prefix `typed`, which follows `words`. */
export async function complete(
  words: readonly string[],
  typed: string,
  table: TableOfCommands,
  outside: Outside,
): Promise<Candidates> {
  const { name, argv } = commandLine(words, table);
  if (name === undefined) return beforeCommand(words, typed, table, outside);
  // `help`, and `help plugins`.
  if (name === 'help') {
    const { found } = commandNames(argv.map((word) => `${word} `).join(''), typed, table);
    const options = argv.length === 0 && 'options'.startsWith(typed);
    return { found: options ? [...found, { word: 'options', description: 'global options' }] : found };
  }
  if (!table.names.includes(name)) return commandNames(`${name} `, typed, table);
  const command = await table.load(name);
  return ofCommand(name, command, argv, typed, outside);
}

function beforeCommand(
  words: readonly string[],
  typed: string,
  table: TableOfCommands,
  outside: Outside,
): Promise<Candidates> | Candidates {
  const parsed = given(words, globalFlags);
  if (parsed.pending !== undefined) return flagValue(parsed.pending, '', typed, parsed, outside);
  if (typed.startsWith('-')) return option(typed, parsed, globalFlags, {}, outside);
  return commandNames('', typed, table);
}

/** `prefix` is `plugins ` when completing a subcommand of `plugins`. */
function commandNames(prefix: string, typed: string, table: TableOfCommands): Candidates {
  const found = new Map<string, Candidate>();
  for (const known of [...table.names, ...(prefix === '' ? ['help'] : [])]) {
    if (!known.startsWith(prefix)) continue;
    const [word = '', ...below] = known.slice(prefix.length).split(' ');
    if (!word.startsWith(typed)) continue;
    const description = below.length > 0 ? `${word} ${below.join(' ')} …` : table.describe(known)?.summary;
    if (!found.has(word)) found.set(word, { word, ...(description !== undefined && { description }) });
  }
  return { found: [...found.values()] };
}

function ofCommand(
  name: string,
  command: CommandClass,
  argv: readonly string[],
  typed: string,
  outside: Outside,
): Promise<Candidates> | Candidates {
  const specs = allFlags(command);
  const args = Object.entries(command.args);
  const parsed = given(
    argv,
    specs,
    args.some(([, spec]) => spec.verbatim === true),
  );
  if (parsed.pending !== undefined) return flagValue(parsed.pending, '', typed, parsed, outside, specs);
  if (typed.startsWith('-') && !parsed.onlyWords) return option(typed, parsed, specs, ownFlags(command), outside);
  const last = args.at(-1);
  const next = args[parsed.words.length] ?? (last?.[1].multiple === true ? last : undefined);
  if (next === undefined) return noCandidates;
  const source = sourceOfArgument(name, next[0], next[1], parsed.words);
  return candidatesOf(source, typed, { parsed, outside, taken: next[1].multiple === true ? parsed.words : [] });
}

/** Completes an option name, or the value after `--option=`. */
function option(
  typed: string,
  parsed: Given,
  specs: Flags,
  own: Flags,
  outside: Outside,
): Promise<Candidates> | Candidates {
  const [, flag, value] = /^--([^=]+)=(.*)$/s.exec(typed) ?? [];
  if (flag !== undefined)
    return flagValue(dashed(`--${flag}`).slice(2), `--${flag}=`, value ?? '', parsed, outside, specs);
  const names = [...new Set([...Object.keys(own), ...Object.keys(specs)])].filter(
    (name) => specs[name]?.hidden !== true || name === 'vhost',
  );
  const offered = names.filter((name) => !parsed.flags.has(name));
  const found = offered
    .map((name) => ({ word: `--${shownName(name, specs[name])}`, description: specs[name]?.description ?? '' }))
    .filter(({ word }) => word.startsWith(dashed(typed)));
  if (!typed.startsWith('--no-')) return { found: found.filter(({ word }) => word !== '--vhost' || 'vhost' in own) };
  return beginningWith(
    typed,
    names.filter((name) => specs[name]?.type === 'boolean' && specs[name].allowNo).map((name) => `--no-${name}`),
  );
}

async function flagValue(
  flag: string,
  prefix: string,
  typed: string,
  parsed: Given,
  outside: Outside,
  specs: Readonly<Record<string, Flag>> = globalFlags,
): Promise<Candidates> {
  const spec = specs[flag];
  if (spec === undefined || spec.type !== 'option') return noCandidates;
  const { found, files } = await candidatesOf(sourceOfFlag(flag, spec, parsed.flags), typed, {
    parsed,
    outside,
    taken: [],
  });
  return {
    found: found.map((candidate) => ({ ...candidate, word: `${prefix}${candidate.word}` })),
    ...(files !== undefined && { files }),
  };
}

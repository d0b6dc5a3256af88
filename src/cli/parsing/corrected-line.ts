import type { CliError } from '../../errors.ts';
import { redactedLine } from '../../ssh/redact.ts';
import { commandHere } from '../../text/advice.ts';
import { hideInUri } from '../../text/hide-secrets.ts';
import type { CommandClass } from '../declaration/command.ts';
import { allFlags, takesSecret } from '../declaration/command-syntax.ts';
import { displayedCommandName, programName } from '../process/program.ts';
import { forOclif, unescapeValue } from './bridge.ts';

/** Adds the command line with the error's correction to its hint, unless that line would repeat a secret. */
export function withCorrectedLine(
  error: CliError,
  command: CommandClass,
  name: string,
  argv: readonly string[],
): CliError {
  const { correction } = error;
  if (correction === undefined || takesSecret(command)) return error;
  const { options, args } = forOclif(
    argv,
    allFlags(command),
    Object.values(command.args).some((arg) => arg.verbatim),
  );
  const wrong = options.find((option) => option.startsWith(`--${correction.option}=`));
  // The value came from the environment.
  if (wrong === undefined) return error;
  const corrected = options.flatMap((option) => (option === wrong ? correction.words : asTyped(option)));
  const line = lineToRetype(name, [...corrected, ...asArguments(args)]);
  return line === undefined ? error : Object.assign(error, { hint: `${error.hint}\n${line}` });
}

/** Returns a command line with words that the user typed, or undefined if it would repeat a secret or a long text. */
export function lineToRetype(name: string, words: readonly string[]): string | undefined {
  if (
    words.some((word) => hideInUri(word) !== word || word.length > 200 || word.includes('\n')) ||
    redactedLine(['rabbitmqctl', name, ...words]).includes('***')
  )
    return undefined;
  return commandHere([programName(), ...displayedCommandName(name).split(' '), ...words]);
}

export const asArguments = (args: readonly string[]): readonly string[] =>
  args.some((word) => /^-./s.test(word)) ? ['--', ...args] : args;

/** Turns an option in oclif's spelling back into words. */
export function asTyped(option: string): readonly string[] {
  const [, name, escaped] = /^(.*?)=(.*)$/s.exec(option) ?? [];
  if (name === undefined || escaped === undefined) return [option];
  const value = unescapeValue(escaped);
  return value.startsWith('-') ? [`${name}=${value}`] : [name, value];
}

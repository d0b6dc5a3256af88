import { UsageError } from '../../errors.ts';
import { answerOf } from '../../output/catalogue.ts';
import { formatOutput } from '../../output/print-output.ts';
import type { Answer } from '../../output/shapes/shape.ts';
import { isTable, type OutputFormat } from '../../output/writers.ts';
import type { CommandClass } from '../declaration/command.ts';
import type { ParsedInput } from '../parsing/parse.ts';
import type { OutputPlan } from './output-plan.ts';

/**
 * Changes a plan for --output: the command works as it does for JSON, and its Result is converted before it is printed.
 * Throws UsageError.
 */
export function withOutput(
  plan: OutputPlan,
  format: OutputFormat,
  command: CommandClass,
  name: string,
  input: ParsedInput,
): OutputPlan {
  const { args, flags } = input;
  const answer = answerOf(command, input);
  const conflict = conflictingOption(command, input);
  if (conflict !== undefined)
    throw new UsageError(`--output cannot be combined with ${conflict}`, { hint: 'Omit one of them.' });
  if (answer.kind === 'stream' && isTable(format))
    throw new UsageError(`${name} prints a stream, which --output ${format} cannot show as a table`, {
      hint: 'Use --output ndjson, json or yaml.',
    });
  const selected = flags.verbose === true ? command.args.columns?.choices : args.columns;
  const columns = [...(flags['all-vhosts'] === true ? ['vhost'] : []), ...(Array.isArray(selected) ? selected : [])];
  const request = { format, answer, columns, tableHeaders: flags['table-headers'] && !flags.silent };
  return {
    ...plan,
    showsBanner: false,
    outputFormat: 'json',
    toolOptions: toolOptions(answer),
    print: (result, facts) => plan.print(formatOutput(result, request), facts),
  };
}

function conflictingOption(command: CommandClass, { flags }: ParsedInput): string | undefined {
  if (flags.formatter !== undefined) return '--formatter';
  // The --json of add_signing_key is the key.
  if (flags.json && command.flags.json === undefined) return '--json';
  return flags.nagios === true ? '--nagios' : undefined;
}

/** A command without data gets no options: the 4.0 tools would then not read a password from stdin. */
function toolOptions({ kind, source }: Answer): readonly string[] {
  if (kind === 'stream') return ['--quiet'];
  return source === 'text' ? [] : ['--quiet', '--formatter', source];
}

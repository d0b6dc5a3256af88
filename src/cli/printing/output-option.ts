import { UsageError } from '../../errors.ts';
import { isJson, requireFormatter } from '../../format/formatter.ts';
import { answerOf } from '../../output/catalogue.ts';
import { formatOutput } from '../../output/print-output.ts';
import { type Answer, done } from '../../output/shapes/shape.ts';
import { isTable, type OutputFormat } from '../../output/writers.ts';
import type { CommandClass } from '../declaration/command.ts';
import { requestedFormatter } from '../flags/global.ts';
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
  const printed = Array.isArray(selected) ? selected.filter((column) => !input.hiddenColumns?.includes(column)) : [];
  const columns = [...(flags['all-vhosts'] === true ? ['vhost'] : []), ...printed];
  const request = { format, answer, columns, tableHeaders: flags['table-headers'] && !flags.silent };
  return {
    ...plan,
    showsBanner: false,
    outputFormat: 'json',
    toolOptions: toolOptions(answer),
    print: (result, facts) => plan.print(formatOutput(result, request), facts),
  };
}

/**
 * For a command that no node tool has: turns --json into --output, with one line for each event of a stream or a run.
 * Throws UsageError for another formatter, unless the command prints a table or only succeeds.
 */
export function withOwnFormat(command: CommandClass, name: string, input: ParsedInput): ParsedInput {
  const { flags } = input;
  // `withOutput` refuses both together.
  if (flags.output !== undefined) return input;
  const formatter = requestedFormatter(flags) ?? '';
  requireFormatter(formatter);
  const { kind, shape } = answerOf(command, input);
  if (isJson(formatter)) {
    if ('nagios' in flags && flags.nagios === true)
      throw new UsageError('--json cannot be combined with --nagios', { hint: 'Omit one of them.' });
    const output = kind === 'stream' || kind === 'run' || formatter === 'json_stream' ? 'ndjson' : 'json';
    return { ...input, flags: { ...flags, output, json: false, formatter: undefined } };
  }
  if (kind === 'rows' || shape === done.shape || 'matches' in Object(shape.schema.properties)) return input;
  throw new UsageError(`${name} does not print a table here, so it cannot use --formatter ${formatter}`, {
    hint: `Omit --formatter, or use --output ${kind === 'stream' ? 'ndjson, json or yaml' : 'json, yaml, csv or markdown'}.`,
  });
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

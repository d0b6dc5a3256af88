import { wantsColour } from '../../format/colours.ts';
import { isMachineReadable, requireFormatter } from '../../format/formatter.ts';
import type { Result } from '../../format/result.ts';
import type { CommandClass } from '../declaration/command.ts';
import { usesPattern } from '../declaration/command-syntax.ts';
import { requestedFormatter } from '../flags/global.ts';
import type { ParsedInput } from '../parsing/parse.ts';
import type { CliProcess } from '../process/process.ts';
import { invokedTool } from '../process/program.ts';

/** The output settings of this invocation, decided once before any request. */
export interface OutputPlan {
  readonly showsBanner: boolean;
  /** True if the output (JSON) names the answering node. */
  readonly namesNode: boolean;
  /** Erlang text depends on the node's OTP release. */
  readonly needsOtp: boolean;
  readonly isCsv: boolean;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  /** Options that make a node tool print what --output can convert. */
  readonly toolOptions?: readonly string[];
  print(result: Result, facts: { readonly node?: string; readonly otp?: number }): Promise<number>;
  printBanner(lines: readonly string[]): Promise<void>;
}

/** Throws UsageError for a formatter that does not exist. */
export async function outputPlan(command: CommandClass, input: ParsedInput, proc: CliProcess): Promise<OutputPlan> {
  const { flags } = input;
  const requested = requestedFormatter(flags);
  if (requested !== undefined && requested !== command.toolFormatter) requireFormatter(requested);
  const formatter = requested ?? (usesPattern(command, flags) ? 'table' : command.formatter) ?? 'string';
  const terminal = proc.stdout.isTTY === true;
  const options = {
    formatter,
    quiet: flags.quiet,
    silent: flags.silent,
    tableHeaders: flags['table-headers'] && !flags.silent,
    padToHeader: flags['pad-to-header'],
    forPeople: terminal && requested === undefined,
    colour: {
      stdout: wantsColour(proc.stdout, proc.env, flags.color),
      stderr: wantsColour(proc.stderr, proc.env, flags.color),
    },
    width: proc.stdout.columns || 80,
    guardsFormulas: formatter === 'csv' && invokedTool() === undefined,
  };
  const streams = { stdout: proc.stdout, stderr: proc.stderr };
  return {
    showsBanner: !flags.quiet && !flags.silent && !isMachineReadable(formatter),
    namesNode: formatter === 'json' || formatter === 'json_stream',
    needsOtp: formatter === 'erlang',
    isCsv: formatter === 'csv',
    outputFormat: formatter.startsWith('json') ? 'json' : formatter === 'erlang' ? 'erlang' : 'text',
    print: async (result, { node, otp = 27 }) => {
      const { print } = await import('../../format/print.ts');
      const defaultFormatter =
        result.kind === 'rows' && requested === undefined && !options.forPeople ? result.defaultFormatter : undefined;
      const shown = { ...options, formatter: defaultFormatter ?? formatter, otp };
      return print(result, { ...shown, ...(node === undefined ? {} : { node }) }, streams);
    },
    printBanner: async (banner) => {
      const { printBanner } = await import('../../format/print.ts');
      await printBanner({ ...options, otp: 27, banner }, streams);
    },
  };
}

import { CheckReport, CliError } from '../errors.ts';
import { hideInReport } from '../text/hide-secrets.ts';
import { type Paint, painter } from './colours.ts';
import type { Properties } from './erlang/term.ts';
import { jsonText } from './json-value.ts';
import { visibleLines } from './visible.ts';

export interface ErrorTextOptions {
  /** A JSON formatter was asked for. */
  readonly json: boolean;
  readonly colour: boolean;
  /** stderr is a terminal: nothing in a message may move its cursor. */
  readonly terminal?: boolean;
  readonly node?: string;
  /** Also print the stack trace. */
  readonly stack?: boolean;
}

/** Formats an error for stderr, with a final newline: as text, or as one object for a JSON formatter. */
export function errorText(error: unknown, options: ErrorTextOptions): string {
  const facts = errorFields(error, options);
  if (options.json) return `${jsonText({ result: 'error', ...facts, ...detailsOf(error) })}\n`;
  const paint = painter(options.colour);
  const lead = error instanceof CheckReport ? '' : `${paint('Error:', 'bad')} `;
  return formatAsText(lead, facts, paint, options.terminal ? visibleLines : (text) => text);
}

/** Any exception other than a CliError is a bug in rabbitctl. */
const bugExitCode = 70;

export const exitCodeOf = (error: unknown): number => (error instanceof CliError ? error.exitCode : bugExitCode);

interface ErrorFields {
  readonly node?: string;
  readonly message: string;
  readonly hint?: string;
  readonly stack?: string;
}

/** Returns the parts of an error that every format shows. */
export function errorFields(error: unknown, options: ErrorTextOptions): ErrorFields & Record<string, string> {
  const isCliError = error instanceof CliError;
  const node = (isCliError ? error.node : undefined) ?? options.node;
  const hint = isCliError ? error.hint : bugHint(options);
  return hideInReport({
    ...(node === undefined ? {} : { node }),
    message: error instanceof Error ? error.message : String(error),
    ...(hint === undefined ? {} : { hint }),
    ...(options.stack ? { stack: stackOf(error) } : {}),
  });
}

/** Returns the error fields that appear only in JSON. */
const detailsOf = (error: unknown): Properties =>
  error instanceof CliError ? hideInReport(error.details as Properties) : {};

const bugHint = ({ stack }: ErrorTextOptions): string =>
  `This is a bug in rabbitctl${stack ? '' : '; --print-stacktrace shows the stack trace'}`;

function formatAsText(
  lead: string,
  { message, hint, stack }: ErrorFields,
  paint: Paint,
  sanitize: (text: string) => string,
): string {
  // A silent check reports failure only through its exit code.
  if (message === '') return '';
  const lines = [`${lead}${sanitize(message)}`];
  if (hint !== undefined)
    lines.push(
      ...sanitize(hint)
        .split('\n')
        .map((line) => `  ${line}`),
    );
  if (stack !== undefined) lines.push(paint(sanitize(stack), 'faint'));
  return `${lines.join('\n')}\n`;
}

/** Returns the stack trace, including the chain of causes. */
function stackOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const stack = error.stack ?? error.message;
  return error.cause === undefined ? stack : `${stack}\nCaused by: ${stackOf(error.cause)}`;
}

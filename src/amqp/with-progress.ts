import { CliError, Interrupted } from '../errors.ts';

/** Adds to an error how far the work has come: `progress` for people, and `details` for JSON. */
export function withProgress(
  thrown: unknown,
  signal: AbortSignal,
  progress: string,
  details: Readonly<Record<string, number>>,
): unknown {
  // After Ctrl-C, the command line would replace any other error, and its progress with it.
  const error = signal.aborted ? new Interrupted('interrupted', { cause: thrown }) : thrown;
  if (!(error instanceof CliError)) return error;
  return Object.assign(error, { hint: [error.hint, progress].filter(Boolean).join('\n'), details });
}

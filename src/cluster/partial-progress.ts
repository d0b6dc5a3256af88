import { CheckFailed, CliError, DataError, type ErrorFacts, Interrupted, NoSuchUser } from '../errors.js';

/**
 * Adds the progress so far to an error that stopped a task halfway. Interrupted stays Interrupted. Anything but a
 * CliError is returned unchanged, so a bug does not look like a broker failure.
 */
export function withPartialProgress(
  cause: unknown,
  progress: string,
  facts: ErrorFacts & { readonly message?: string } = {},
): unknown {
  if (!(cause instanceof CliError)) return cause;
  const Failure = cause instanceof Interrupted ? Interrupted : CheckFailed;
  const answered = [DataError, NoSuchUser, CheckFailed].some((Kind) => cause instanceof Kind) && !cause.sameInJson;
  return new Failure(facts.message ?? cause.message, {
    ...{ hint: cause.hint === undefined ? progress : `${cause.hint}\n${progress}`, exitCode: cause.exitCode, cause },
    ...(answered ? {} : { sameInJson: true as const }),
    ...facts,
  });
}

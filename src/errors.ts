/** What lets a run go past an error. The runner prints `lead` and the command, which only it knows. */
export interface Acceptance {
  /** The option `--allow-…` that covers all findings of this kind, without that prefix. */
  readonly override: string;
  /** What `resume --accept` accepts: one sentence for each object that the error names, without counts or times. Empty if only `abort` can go on. */
  readonly findings: readonly string[];
  /** `To lose them and their messages`. Absent if the hint has the command. */
  readonly lead?: string;
}

/** Optional details of an error. */
export interface ErrorFacts {
  /** What the reader can do next: one or more short lines. */
  readonly hint?: string | undefined;
  /** Defaults to that of the cause. */
  readonly accept?: Acceptance | undefined;
  /** The words that should replace an option, which is named without dashes. The error then shows the whole line. */
  readonly correction?: { readonly option: string; readonly words: readonly string[] };
  /** The node that the error concerns. */
  readonly node?: string | undefined;
  /** Overrides the default exit code where the node tool uses a different one. */
  readonly exitCode?: number;
  /** Keeps the same exit code with a JSON formatter. */
  readonly sameInJson?: true;
  /** Extra fields that a JSON formatter prints with the message. */
  readonly details?: Readonly<Record<string, unknown>>;
  readonly cause?: unknown;
}

/**
 * Base class of all user-facing errors. The subclass indicates what the user must do. Exit codes follow sysexits, as
 * the node tools use them (rabbitmq_cli `core/exit_codes.ex`). Any other exception is a bug in rabbitctl and exits with
 * 70.
 */
export abstract class CliError extends Error {
  abstract readonly defaultExitCode: number;
  readonly hint: string | undefined;
  readonly accept: Acceptance | undefined;
  readonly correction: ErrorFacts['correction'];
  readonly node: string | undefined;
  readonly details: Readonly<Record<string, unknown>>;
  readonly sameInJson: boolean;
  readonly #exitCode: number | undefined;

  constructor(message: string, facts: ErrorFacts = {}) {
    super(message, facts.cause === undefined ? undefined : { cause: facts.cause });
    this.name = new.target.name;
    this.hint = facts.hint;
    this.accept = facts.accept ?? (facts.cause instanceof CliError ? facts.cause.accept : undefined);
    this.correction = facts.correction;
    this.node = facts.node;
    this.details = facts.details ?? {};
    this.sameInJson = facts.sameInJson === true;
    this.#exitCode = facts.exitCode;
  }

  get exitCode(): number {
    return this.#exitCode ?? this.defaultExitCode;
  }
}

/** The command line is wrong. */
export class UsageError extends CliError {
  readonly defaultExitCode = 64;
}

/** A value is refused or refers to nothing that exists. The reason is the server's own, if it gave one. */
export class DataError extends CliError {
  readonly defaultExitCode: number = 65;
}

/** HTTP 404. Commands convert it to rabbitmqctl's error. */
export class NotFound extends DataError {}

/** The object that the command removes does not exist, in rabbitctl's own words. --if-exists accepts this. */
export class NothingToRemove extends DataError {}

/** The object that the command creates exists with other settings, in rabbitctl's own words. --if-not-exists accepts this. */
export class AlreadyExists extends DataError {}

/** HTTP 400 without a reason. */
export class UnexplainedRefusal extends DataError {}

export class NoSuchUser extends CliError {
  readonly defaultExitCode = 67;
}

/**
 * The node, its API or its machine does not answer. `reached` is true if the request may have had an effect; only an
 * unsent request may be retried elsewhere.
 */
export class Unavailable extends CliError {
  readonly defaultExitCode = 69;
  readonly reached: boolean;

  constructor(message: string, facts: ErrorFacts & { readonly reached?: boolean } = {}) {
    super(message, facts);
    this.reached = facts.reached ?? false;
  }
}

/** A machine lacks sudo or a node tool. Waiting does not install it. */
export class MissingProgram extends Unavailable {}

/** The RabbitMQ of a machine lacks one of its tools, as old versions do. */
export class MissingNodeTool extends MissingProgram {}

/** The broker answered with a refusal or reported a problem. */
export class CheckFailed extends CliError {
  readonly defaultExitCode = 69;
}

/** A failed check whose message is the node tool's report, which no `Error:` precedes. */
export class CheckReport extends CheckFailed {
  override readonly name = 'CheckFailed';
}

/** A remote command succeeded, but sudo mixed text into its stdout. */
export class OutputWithheld extends CheckFailed {}

/** A local file or directory cannot be read, created or written: exit code 66, 73 or 74. */
export class FileError extends CliError {
  readonly defaultExitCode = 74;
}

/** This machine has run out of memory, file descriptors, processes or ports. It says nothing about a node. */
export class LocalFailure extends CliError {
  readonly defaultExitCode = 71;
}

/** A bug that rabbitctl detected in itself. */
export class Defect extends CliError {
  readonly defaultExitCode = 70;
}

export class TimedOut extends CliError {
  readonly defaultExitCode = 75;
}

/** Another process holds a required lock. */
export class Locked extends CliError {
  readonly defaultExitCode = 75;
}

/** Login refused, or the rights do not suffice: HTTP 401 and 403, SSH authentication, sudo. */
export class NotPermitted extends CliError {
  readonly defaultExitCode = 77;
}

/** An SSH host key has changed or is revoked. */
export class WrongHostKey extends NotPermitted {
  override readonly name = 'NotPermitted';
}

/** rabbitctl's settings, keys or files are invalid. */
export class ConfigError extends CliError {
  readonly defaultExitCode = 78;
}

/** Ctrl-C. */
export class Interrupted extends CliError {
  readonly defaultExitCode = 130;
}

/**
 * HTTP cannot provide something that was requested (a pid, an option, a formatter). The pipeline does not show this as
 * a failure, but passes the same argv to the node tool. The message is printed as the reason for the fallback.
 */
export class NotOverHttp extends CliError {
  readonly defaultExitCode = 69;
}

/**
 * Reports a part that an answer lacks. The message says what is missing and why, and the hint has the next step. The
 * command goes on and prints the rest. Then it fails with the exit code of `gap`: NotPermitted for what is hidden, and
 * Unavailable for what is unreachable.
 */
export type ReportGap = (gap: CliError) => void;

/** Turns a failed read into missing data, which the caller reports as unknown. An interruption or a defect is thrown. */
export function asUnknown(error: unknown): undefined {
  if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  return undefined;
}

/** HTTP has a part of the answer, which the command gives with --api-only. */
export class PartlyOverHttp extends NotOverHttp {
  override readonly name = 'NotOverHttp';
}

import { NotPermitted, OutputWithheld } from '../../errors.ts';
import type { ExecOptions, Host, Output } from '../host.ts';
import { type FilterState, firstLinePrefixes, type OutputUse, SudoFilter } from './filter.ts';
import { filteringSudo, modulesCode, modulesPrefix, plainSudo, unfilteredSudo } from './functions.ts';

export interface SudoOptions extends ExecOptions, OutputUse {
  /** Passes on all output, as a terminal needs it. */
  readonly isUnfiltered?: boolean;
}

/** The PAM modules that may print, for each host that has reported some. */
const printingModules = new WeakMap<Host, string>();

/**
 * `host.run` for `sh -c SCRIPT …`: stdout has only the program's own output. The exception is a machine that allows no
 * check for sudo's text: stderr then gets a warning, unless `host.needsExactOutput` refuses it.
 * The script gets the shell functions that filter.sh describes, and must start its program through them. It may run
 * twice up to its call of `sudo_prints`. This function is the only entrance to its folder.
 * @throws NotPermitted (that refusal), OutputWithheld, and the errors of Host.run
 */
export async function runPastSudo(
  host: Host,
  argv: readonly string[],
  { isUnfiltered, ...options }: SudoOptions,
): Promise<Output> {
  const exact = `exact=${host.needsExactOutput ? 1 : ''}\n`;
  const using = (functions: string) => argv.map((word, at) => (at === 2 ? functions + exact + word : word));
  if (isUnfiltered) return host.run(using(unfilteredSudo), options);
  let modules = printingModules.get(host);
  let { deadline } = options;
  if (modules === undefined) {
    const output = await runFiltered(host, using(plainSudo), options);
    modules = modulesIn(output.stdout, output.code);
    if (modules === undefined) return output;
    printingModules.set(host, modules);
    deadline &&= Math.max(1, Math.round(deadline - output.seconds * 1000));
  }
  return runFiltered(host, using(filteringSudo(modules)), deadline === undefined ? options : { ...options, deadline });
}

/** The modules that `plainSudo` reports, if it ended the script. */
const modulesIn = (stdout: string, code: number): string | undefined =>
  code === modulesCode ? new RegExp(`^${modulesPrefix}([\\w,+-]+)$`).exec(stdout)?.[1] : undefined;

/** A report of modules is returned as stdout, also if the output is streamed. */
async function runFiltered(host: Host, argv: readonly string[], options: SudoOptions): Promise<Output> {
  const { isEndless, toleratesText, ...execOptions } = options;
  const { onOutput } = options;
  const filter = new SudoFilter({ isEndless, toleratesText });
  if (onOutput === undefined) {
    const output = await host.run(argv, execOptions);
    if (!firstLinePrefixes.some((prefix) => output.stdout.startsWith(prefix))) return output;
    const stdout = Buffer.concat([filter.take(Buffer.from(output.stdout)), filter.rest()]).toString();
    assertUsable(host, filter.state, output.code);
    return { ...output, stdout, stderr: warningOf(host, filter.state, output.code) + output.stderr };
  }
  let hasOutput = false;
  let hasWarned = false;
  const forward = async (bytes: Uint8Array, code?: number) => {
    hasOutput ||= bytes.length > 0;
    const warning = hasWarned ? '' : warningOf(host, filter.state, code);
    hasWarned ||= warning !== '';
    await Promise.all([
      warning !== '' && onOutput('stderr', Buffer.from(warning)),
      bytes.length > 0 && onOutput('stdout', bytes),
    ]);
  };
  const output = await host.run(argv, {
    ...execOptions,
    onOutput: (stream, chunk) => (stream === 'stdout' ? forward(filter.take(chunk)) : onOutput(stream, chunk)),
  });
  const rest = filter.rest();
  const stdout = Buffer.from(rest).toString();
  if (!hasOutput && modulesIn(stdout, output.code) !== undefined) return { ...output, stdout };
  await forward(rest, output.code);
  assertUsable(host, filter.state, output.code);
  return output;
}

const remedy = 'Log in as rabbitmq or root (ssh.user), or allow sh in the sudoers file.';

function warningOf({ name }: Host, state: FilterState, code: number | undefined): string {
  // sudo refuses with exit code 1, and callers recognise the refusal by an unchanged stderr.
  if (code === 1) return '';
  if (state === 'unchecked') return `warning: stdout may contain text from sudo or PAM on ${name}. ${remedy}\n`;
  if (state !== 'withheld') return '';
  return `warning: stdout is withheld, because sudo or PAM on ${name} mixed text into it. ${remedy}\n`;
}

/** A program that failed keeps its exit code and stderr. One that succeeded must not appear to have printed nothing. */
function assertUsable({ name }: Host, state: FilterState, code: number): void {
  if (state === 'refused') {
    const message = `the command did not run: exact_output is set, and sudo on ${name} could mix text into its output`;
    throw new NotPermitted(message, { hint: remedy });
  }
  if (state !== 'withheld' || code !== 0) return;
  throw new OutputWithheld(`the command succeeded on ${name}, but its output is withheld`, { hint: remedy });
}

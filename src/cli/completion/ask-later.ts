import type { CliProcess } from '../outside.js';

/**
 * Reruns this completion in a detached process, under the same name and with more time. It caches its results for the
 * next TAB.
 */
export async function refreshInBackground(env: CliProcess['env']): Promise<void> {
  // Set only in a real rabbitctl process; tests run many completions in one process.
  if (env.RABBITCTL_PROGRAM === undefined) return;
  const { spawn } = await import('node:child_process');
  const { argv, argv0, execArgv, execPath, versions } = process;
  const [script = '', command = '', ...line] = argv.slice(1);
  // The command line may contain passwords. All users can see a process's arguments, but only its owner can see its
  // environment.
  const childEnv = { RABBITCTL_PATIENT: '1', RABBITCTL_LINE: JSON.stringify(line) };
  const words = versions.bun === undefined ? [...execArgv, script, command] : [command];
  spawn(execPath, words, { argv0, detached: true, stdio: 'ignore', env: { ...env, ...childEnv } })
    .on('error', () => {})
    .unref();
}

/** Returns the `__complete` arguments passed by `refreshInBackground`; empty if it did not start this process. */
export const inheritedArguments = ({ RABBITCTL_LINE: line = '[]' }: CliProcess['env']): readonly string[] =>
  JSON.parse(line);

import type { Host } from '../../ssh/host.ts';
import { localHost } from '../../ssh/local.ts';
import { isWindows } from '../../system/platform.ts';
import type { Engine } from '../engine/engine.ts';

interface HookCall {
  readonly env: Readonly<Record<string, string>>;
  /** Seconds. */
  readonly timeout: number;
  /** Gets each line of its output. */
  readonly note: (line: string) => void;
  /** Default: this machine. */
  readonly host?: Host | undefined;
}

/** Runs a program of the operator, and returns its exit code. */
export async function runHook(engine: Engine, argv: readonly string[], { env, timeout, note, host }: HookCall) {
  const limits = { deadline: timeout * 1000, signal: engine.signal };
  const assignments = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  // sshd lets no variables through, so `env` sets them. Windows has no such program.
  const { code, stdout, stderr } = await engine.stopwatch.waiting(() =>
    host === undefined && isWindows
      ? localHost().run(argv, { ...limits, env })
      : (host ?? localHost()).run(['env', ...assignments, ...argv], limits),
  );
  for (const line of `${stdout}${stderr}`.split(/\r?\n/).filter((text) => text.trim() !== '')) note(line);
  return code;
}

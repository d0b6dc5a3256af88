import { Interrupted, TimedOut, Unavailable } from '../../../src/errors.ts';
import type { ExecOptions, Host, Output } from '../../../src/ssh/host.ts';
import type { Life } from './life.ts';
import { type Program, run } from './programs.ts';
import type { SimulatedNode, World } from './world.ts';

/** A started program: its effects have begun, and it exits with `output` after `ms`. */
export interface Begun {
  readonly ms: number;
  readonly output: () => Partial<Output>;
}

/** A node's machine, as one rabbitctl process reaches it over SSH. */
export function simulatedHost(world: World, node: SimulatedNode, life: Life): Host {
  const name = node.name.split('@')[1] ?? '';
  const reach = (since?: number) => {
    const gone = since !== undefined && node.life !== since;
    if (!node.on || node.sshCut || gone)
      throw new Unavailable(`${name} is not reached`, { reached: since !== undefined });
    if (node.loginError !== undefined) throw node.loginError;
  };
  return {
    name,
    run: async (argv, options = {}) => {
      const { ms, output } = await life.ask(() => {
        reach();
        return begin(world, node, argv, String(options.input ?? ''));
      });
      const since = node.life;
      await lasts(life, name, ms, options);
      if (ms > 0) reach(since);
      const { stdout = '', ...rest } = output();
      if (options.onOutput !== undefined) await options.onOutput('stdout', Buffer.from(stdout));
      return { stderr: '', code: 0, seconds: ms / 1000, ...rest, stdout: options.onOutput === undefined ? stdout : '' };
    },
    connect: async () => {
      throw new Error('the simulation has no tunnels');
    },
    close: async () => {},
  };
}

/** The scripts that a scene answers itself, each recognised by a text. Their programs get the whole argv. */
export const ownScripts = new WeakMap<World, readonly (readonly [string, Program])[]>();

function begin(world: World, node: SimulatedNode, argv: readonly string[], input: string): Begun {
  const own = ownScripts.get(world)?.find(([text]) => argv.some((word) => word.includes(text)));
  const begun = (own?.[1] ?? run)(world, node, argv, input);
  return 'ms' in begun ? begun : { ms: 0, output: () => begun };
}

async function lasts(
  life: Life,
  name: string,
  ms: number,
  { deadline = Infinity, signal }: ExecOptions,
): Promise<void> {
  if (ms === 0) return;
  try {
    await life.wait(Math.min(ms, deadline), signal);
  } catch (error) {
    if (signal?.aborted) throw new Interrupted('given up', { cause: error });
    throw error;
  }
  if (ms > deadline) throw new TimedOut(`${name} did not end within ${deadline / 1000} s`);
}

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { findLab, type Lab } from './lab.ts';
import { labRoot } from './places.ts';

export interface TakenLab {
  readonly lab: Lab;
  /** Frees the lab for other test files. */
  readonly release: () => Promise<void>;
}

/** Waits for one of these labs to be free and locks it. The lock is released at the latest when this process ends. */
export async function takeLab(prefixes: readonly string[]): Promise<TakenLab> {
  for (;;) {
    for (const prefix of prefixes) {
      const release = await hold(prefix);
      if (release === undefined) continue;
      const lab = findLab(prefix);
      if (lab !== undefined) return { lab, release };
      throw new Error(`the lab ${prefix} is gone`);
    }
    await sleep(1000);
  }
}

/**
 * Returns a function that releases the lock, or undefined if another process holds it. If this process dies, the
 * holder's stdin closes, so the holder exits and releases the lock.
 */
async function hold(prefix: string): Promise<(() => Promise<void>) | undefined> {
  const directory = join(labRoot, 'locks');
  mkdirSync(directory, { recursive: true });
  const holder = spawn('flock', ['--nonblock', join(directory, prefix), 'cat'], { stdio: ['pipe', 'pipe', 'inherit'] });
  holder.stdin.on('error', () => {});
  holder.stdin.write('held\n');
  const held = once(holder.stdout, 'data').then(() => true);
  const ended = once(holder, 'exit');
  if (!(await Promise.race([held, ended.then(() => false)]))) return undefined;
  holder.unref();
  for (const stream of [holder.stdin, holder.stdout]) (stream as unknown as { unref(): void }).unref();
  return async () => {
    holder.ref();
    holder.stdin.end();
    await ended;
  };
}

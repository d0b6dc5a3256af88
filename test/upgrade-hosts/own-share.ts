import type { RunEvent } from '../../src/runs/records/event.ts';

/**
 * Prints rabbitctl's share of a run's duration. The rest is spent waiting for nodes to stop, install, start and catch
 * up. This benchmark never fails a test.
 */
export function printShare(name: string, events: readonly RunEvent[]): void {
  const ended = events.at(-1);
  if (ended?.event !== 'ended') return;
  const own = ended.seconds - ended.waited;
  const percent = Math.round((own / ended.seconds) * 1000) / 10;
  process.stdout.write(
    `  ${name}: ${ended.seconds.toFixed(1)} s in all, ${own.toFixed(1)} s of our own: ${percent} %\n`,
  );
}

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { abandonAfterSignal, onlyReads, watchdogDelay } from '../../../src/cli/connecting/interruption.ts';
import type { CommandClass } from '../../../src/cli/declaration/command.ts';
import { parseInput } from '../../../src/cli/parsing/parse.ts';
import { Interrupted } from '../../../src/errors.ts';
import { nothing, type Result } from '../../../src/format/result.ts';
import { follow, isEndingPrograms } from '../../../src/ssh/follow.ts';
import { CommandLimits } from '../../../src/ssh/limits.ts';
import { program } from '../../helpers/program.ts';
import { broker } from '../broker.ts';
import { builtTool } from '../built-tool.ts';
import { ended, startTool } from '../run-tool.ts';
import { sampleCommand } from '../sample-command.ts';
import { table, World } from '../world.ts';

describe('a command that does not heed its signal', () => {
  afterEach(() => void vi.useRealTimers());

  /** Interrupts the command, and lets it finish a minute later. */
  async function interrupted(statics: Partial<CommandClass>, argv: string[] = []) {
    const world = new World();
    class Deaf extends (sampleCommand(statics) as new (...input: ConstructorParameters<CommandClass>) => object) {
      run = async (): Promise<Result> => {
        vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
        world.interrupt();
        await vi.advanceTimersByTimeAsync(60_000);
        await vi.dynamicImportSettled();
        return nothing;
      };
    }
    const code = await new (Deaf as unknown as CommandClass)(argv, table.config, world.outside)._run();
    return { code, stderr: world.stderr };
  }

  it.each<[string, Partial<CommandClass>, string[]]>([
    ['only reads', { onlyReads: true }, []],
    ['is repeatable', { repeatable: true }, []],
    ['makes a dry run', { showsDryRun: true }, ['--dry-run']],
  ])('is abandoned if it %s', async (_, statics, argv) => {
    expect(await interrupted(statics, argv)).toEqual({ code: 130, stderr: 'Error: interrupted\n' });
  });

  it.each<[string, Partial<CommandClass>, string[]]>([
    ['writes', {}, []],
    ['stops gracefully', { stopsGracefully: true, showsDryRun: true }, ['--dry-run']],
  ])('reaches its own end if it %s', async (_, statics, argv) => {
    expect(await interrupted(statics, argv)).toMatchObject({ code: 0 });
  });

  it('is not abandoned before a stubborn program has got KILL', async () => {
    vi.useFakeTimers();
    const interruption = new AbortController();
    const { signal } = interruption;
    const sent: string[] = [];
    let exit = (_code: number) => {};
    const exited = new Promise<number>((resolve) => {
      exit = resolve;
    });
    const end = async (name: string) => void (sent.push(name) === 2 && exit(137));
    const running = follow(
      { streams: undefined, exited, end, abandon() {} },
      {},
      new CommandLimits({ signal }, 'tool'),
    );
    const never = running.catch(() => new Promise(() => {}));
    const sentAtEnd = abandonAfterSignal(never, signal).catch((error) => error instanceof Interrupted && [...sent]);
    interruption.abort();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(await sentAtEnd).toEqual(['TERM', 'KILL']);
    expect(isEndingPrograms()).toBe(false);
  });
});

it.each([
  ['health', [], true],
  ['doctor', [], true],
  ['diff-definitions', ['a.json'], true],
  ['migrate-queues plan', [], true],
  ['migrate-queues plan', ['--measure'], false],
  ['rolling-restart', ['status'], true],
  ['rolling-restart', ['plan'], true],
  ['rolling-restart', ['plan', '--trial'], false],
  ['rolling-upgrade', ['plan', '--to', '4.2', '--migrate-queues', '--measure'], false],
  ['move-messages', ['plan', 'dead', '--to-origin'], false],
  ['rolling-restart', [], false],
  ['add-node', ['history', '20270103-095816-1198'], true],
  ['add-node', ['run', 'status'], false],
  ['backup', ['status'], true],
  ['dump-messages', ['status'], false],
  ['get_messages', ['orders'], false],
  ['import_definitions', ['a.json'], false],
])('%s %j only reads: %s', async (name, argv, expected) => {
  const command = await table.load(name);
  expect(onlyReads({ command, input: await parseInput(command, name, argv) })).toBe(expected);
});

it.each([
  ['list_users', 200],
  ['list_users --filter user~a', 0],
  ['await-queue --pattern a --empty', 0],
])('%s starts the thread of the watchdog after %i ms', async (line, delay) => {
  const [name = '', ...argv] = line.split(' ');
  expect(watchdogDelay({ input: await parseInput(await table.load(name), name, argv) })).toBe(delay);
});

describe.skipIf(process.platform === 'win32')('the process', () => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-interruption-'));
  afterAll(() => rmSync(place, { recursive: true, force: true }));
  let tool = '';
  beforeAll(async () => {
    tool = await builtTool();
  });

  /** Begins an endless computation as soon as the watchdog runs. */
  const spin = join(place, 'spin.cjs');
  writeFileSync(
    spin,
    `process.on('worker', (one) => one.on('online', () => { fs.writeSync(2, 'busy'); for (;;); }));
const fs = require('node:fs');`,
  );

  // The executable has no watchdog.
  it.skipIf(!program.endsWith('.js')).each(['SIGINT', 'SIGTERM'] as const)(
    'ends on %s within an endless computation, and leaves no part of a file',
    async (signal) => {
      const directory = mkdtempSync(join(place, 'export-'));
      const { url } = await broker({ 'GET definitions': () => {} });
      const argv = ['--url', url, '--api-only', 'export_definitions', join(directory, 'all.json')];
      const running = startTool(tool, argv, { NODE_OPTIONS: `--require ${spin}` });
      const done = ended(running);
      onTestFinished(() => void running.kill('SIGKILL'));
      await once(running.stderr, 'data');
      // The thread listens a moment after its start.
      const again = setInterval(() => running.kill(signal), 100);
      expect(await done.finally(() => clearInterval(again))).toMatchObject({ code: 130, stderr: 'busy' });
      expect(readdirSync(directory)).toEqual([]);
    },
  );

  it('ends on SIGTERM while it reads a silent pipe', async () => {
    const pipe = join(place, 'pipe');
    execFileSync('mkfifo', [pipe]);
    const running = startTool(tool, ['diff-definitions', pipe, pipe]);
    const done = ended(running);
    // Resolves when the command has opened the other end.
    const writer = await open(pipe, 'w');
    running.kill('SIGTERM');
    const { code, signal, stderr } = await done.finally(() => writer.close());
    expect([130, 'SIGINT']).toContain(code ?? signal);
    expect(stderr).toBe('Error: interrupted\n');
  });
});

import { mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import watch from '../../src/commands/watch.ts';
import { CliError, Interrupted, UsageError } from '../../src/errors.ts';
import { run } from '../cli/world.ts';
import { fakeCluster, fakeNode } from '../watch/clusters.ts';
import { record } from '../watch/records.ts';
import { instanceOf } from './fakes.ts';

const name = 'rabbit@mq1';
const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-watch-'));
const recordingFile = join(directory, 'night.ndjson');
writeFileSync(recordingFile, [0, 2, 4].map((after) => `${JSON.stringify(record(after))}\n`).join(''));

interface Events {
  typed(text: string): void;
  resized(): void;
}

/** Returns the output, the frames and the exit status of watch. One of `keys` is typed per frame. */
async function watched(
  flags: object,
  { keys = [] as readonly string[], terminal = false, signal = new AbortController().signal, onOutput = () => {} } = {},
) {
  const drawn: string[] = [];
  const notes: string[] = [];
  let closed = 0;
  const left = [...keys];
  const context = {
    flags: {
      interval: 200,
      for: undefined,
      record: undefined,
      replay: undefined,
      speed: undefined,
      report: undefined,
      ...flags,
    },
    ...{
      cluster: fakeCluster([fakeNode(name, [name])]),
      outputFormat: 'text',
      colour: { stdout: true, stderr: true },
      signal,
    },
    note: (line: string) => notes.push(line),
    fullScreen: async (events: Events) =>
      terminal
        ? {
            ...{ keyboard: true, columns: () => 80, rows: () => 24, close: () => closed++ },
            write: async (text: string) => {
              drawn.push(text);
              const key = left.shift();
              if (key !== undefined) setTimeout(() => events.typed(key));
            },
          }
        : undefined,
  };
  const result = await instanceOf(watch, context).run();
  if (result?.kind !== 'passed') throw new Error('it prints by itself');
  let stdout = '';
  let code: number | CliError;
  try {
    code = await result.start((_, chunk) => {
      stdout += Buffer.from(chunk).toString();
      onOutput();
    });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    code = error;
  }
  return { stdout, drawn, notes, code, closed };
}

test('prints one line of JSON per interval in a pipe', async () => {
  const { stdout, code, drawn } = await watched({ for: 2000 });
  const records = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect({ code, drawn }).toEqual({ code: 0, drawn: [] });
  expect(records.length).toBeGreaterThanOrEqual(2);
  expect(records[0]).toMatchObject({
    version: 1,
    cluster: 'lab',
    interval: 0.2,
    answered_by: name,
    rates: { publish: 12.5 },
  });
});

test('draws on a terminal until q, then restores the terminal', async () => {
  const { stdout, drawn, code, closed } = await watched({}, { terminal: true, keys: ['?', '?', 's', '\t', 'q'] });
  expect({ stdout, code, closed }).toEqual({ stdout: '', code: 0, closed: 1 });
  expect(drawn[0]).toMatch(/^\x1b\[0m\x1b\[2J\x1b\[1;1H\x1b\[1mlab/);
  expect(drawn.join('')).toContain('show or hide this help');
});

test('exits with 130 on Ctrl-C or a signal, and keeps the recorded data', async () => {
  const { code, closed } = await watched({}, { terminal: true, keys: ['\x03'] });
  expect(code).toBeInstanceOf(Interrupted);
  expect(closed).toBe(1);
  const controller = new AbortController();
  const [file, report] = [join(directory, 'one.ndjson'), join(directory, 'one.html')];
  const interrupted = await watched(
    { record: file, report },
    { signal: controller.signal, onOutput: () => controller.abort() },
  );
  expect(interrupted.code).toBeInstanceOf(Interrupted);
  expect(interrupted.notes).toEqual([`Report written to ${report}`]);
  expect(readFileSync(file, 'utf8')).toBe(interrupted.stdout);
  expect(readFileSync(report, 'utf8')).toContain('<h1>lab</h1>');
});

test('replays a recording: unchanged in a pipe, and on a terminal until the user quits', async () => {
  const piped = await watched({ replay: recordingFile, speed: 0 });
  expect({ code: piped.code, stdout: piped.stdout }).toEqual({ code: 0, stdout: readFileSync(recordingFile, 'utf8') });
  const { drawn, code } = await watched(
    { replay: recordingFile, speed: 0 },
    { terminal: true, keys: ['', '', '', 'q'] },
  );
  expect(code).toBe(0);
  expect(drawn.join('')).toContain('ended');
});

test('turns a recording into a page at once, and prints nothing else', async () => {
  const report = join(directory, 'night.html');
  const { stdout, drawn, notes } = await watched({ replay: recordingFile, report }, { terminal: true });
  expect({ stdout, drawn, notes }).toEqual({ stdout: '', drawn: [], notes: [`Report written to ${report}`] });
  expect(readFileSync(report, 'utf8')).toContain('3 records');
});

test('refuses to overwrite a recording with a report, even through another path', async () => {
  const kept = join(directory, 'kept.ndjson');
  const link = join(directory, 'link.html');
  writeFileSync(kept, readFileSync(recordingFile));
  symlinkSync(kept, link);
  for (const flags of [{ record: kept }, { replay: kept }]) {
    const { code } = await watched({ ...flags, report: link, for: 'record' in flags ? 300 : undefined });
    expect(code).toBeInstanceOf(UsageError);
  }
  expect(readFileSync(kept, 'utf8')).toBe(readFileSync(recordingFile, 'utf8'));
  const dangling = join(directory, 'dangling.html');
  symlinkSync(join(directory, 'new.ndjson'), dangling);
  expect((await watched({ record: join(directory, 'new.ndjson'), report: dangling, for: 300 })).code).toBeInstanceOf(
    UsageError,
  );
});

test.each([
  [['--replay', 'x', '--record', 'y'], /--replay and --record cannot be used together/],
  [['--replay', 'x', '--for', '1h'], /--for applies only to a live cluster/],
  [['--speed', '2'], /--speed requires --replay/],
  [['--replay', 'x', '--report', 'x'], /would overwrite the --replay file/],
  [['--record', './x', '--report', 'x'], /would overwrite the --record file/],
  [['--interval', '1ms'], /--interval must be at least 200ms/],
  [['--interval', 'soon'], /a duration such as 90, 90s/],
  [['--for', '0'], /a duration/],
  [['--replay', 'x', '--speed', '-1'], /--speed/],
])('refuses invalid options: %j', async (words, message) => {
  const { code, stderr } = await run(['watch', ...words]);
  expect({ code, stderr }).toEqual({ code: new UsageError('').exitCode, stderr: expect.stringMatching(message) });
});

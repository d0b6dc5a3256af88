import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { withSettingsFile } from '../../../src/checks/preflight/advised-settings.ts';
import { toStored, type Verdict } from '../../../src/checks/preflight/verdict.ts';

const advice = (level: Verdict['level'], setting: string): Verdict => ({
  check: 'config',
  level,
  problem: 'm',
  settings: [setting],
});

/** Types the printed lines that write the file, and returns all files. */
function typed(message = '', before?: string) {
  const cwd = mkdtempSync(join(tmpdir(), 'settings-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  if (before !== undefined) writeFileSync(join(cwd, 'my own.conf'), before);
  execFileSync('sh', ['-c', message.match(/^ +echo .*/gm)?.join('\n') ?? ''], { cwd });
  return readdirSync(cwd).map((name) => [name, readFileSync(join(cwd, name), 'utf8')]);
}

test('all settings go into one file, whose commands follow the blocker', () => {
  const verdicts = [advice('warning', 'b = true'), advice('blocker', 'a = true'), advice('warning', 'b = true')];
  const [first, blocker, last] = withSettingsFile(verdicts).map(toStored);
  const [[name, content] = []] = typed(blocker?.message);
  expect([first?.message, last?.message, content]).toEqual(['m', 'm', 'a = true\nb = true\n']);
  expect(blocker?.message.split('\n').at(-1)).toBe(`  rabbitctl rolling-restart --put ${name}`);
  expect(withSettingsFile([...verdicts, advice('warning', 'c = true')]).map(toStored)[1]?.message).not.toContain(name);
});

test('the file of --put gets the further settings, even if its last line has no end', () => {
  const [verdict] = withSettingsFile([advice('blocker', 'a = true')], { put: 'my own.conf' }).map(toStored);
  expect(typed(verdict?.message, 'x = 1')).toEqual([['my own.conf', 'x = 1\na = true\n']]);
});

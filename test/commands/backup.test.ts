import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import backup from '../../src/commands/backup.ts';
import diffDefinitions from '../../src/commands/diff-definitions.ts';
import rebalanceLeaders from '../../src/commands/rebalance-leaders.ts';
import restore from '../../src/commands/restore.ts';
import { run } from '../cli/world.ts';

let place = '';
beforeAll(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-backup-'));
});
afterAll(() => rmSync(place, { recursive: true, force: true }));

it('all are commands about whole clusters', () => {
  for (const definition of [backup, diffDefinitions, rebalanceLeaders, restore]) {
    expect(definition.section).toBe('whole_cluster');
  }
});

describe('invalid arguments are refused before connecting', () => {
  it.each([
    [['backup'], 'missing argument: DIRECTORY'],
    [['backup', 'plan'], 'missing argument: DIRECTORY'],
    [['backup', 'one', 'two'], 'too many arguments: two'],
    [['backup', 'status', 'one'], 'too many arguments: one'],
    [['restore', 'one'], 'specify what to restore'],
    [['restore', 'one', '--data', '--definitions'], '--data must be used alone'],
    [['restore', 'one', '--data', '--nodes', 'rabbit@mq1'], '--data must be used alone'],
    [['restore', 'one', '--definitions', '--nodes', 'rabbit@mq1'], '--nodes needs --configuration'],
    [['rebalance-leaders', 'now'], 'unknown action now'],
    [['diff-definitions', 'a.json', 'b.json', '--ignore', 'queue'], 'unknown kind queue'],
  ])('%j', async (words, expected) => {
    const { code, stderr } = await run(words);
    expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringContaining(expected) });
  });
});

describe('diff-definitions of files', () => {
  const file = (name: string, definitions: object): string => {
    writeFileSync(join(place, name), JSON.stringify(definitions));
    return join(place, name);
  };
  const queue = (name: string) => ({ name, vhost: '/', durable: true, auto_delete: false, arguments: {} });

  it('exits with 0 and prints nothing when they are equal', async () => {
    const [one, other] = [
      file('1.json', { queues: [queue('a'), queue('b')] }),
      file('2.json', { queues: [queue('b'), queue('a')] }),
    ];
    expect(await run(['diff-definitions', one, other])).toEqual({ code: 0, stdout: '', stderr: '' });
    const { code, stdout } = await run(['diff-definitions', one, other, '--json']);
    expect({ code, answer: JSON.parse(stdout) }).toMatchObject({ code: 0, answer: { equal: true, differences: [] } });
  });

  it('exits with 1 if they differ, and with a higher code if they cannot be compared', async () => {
    const [one, other] = [file('1.json', { queues: [queue('a')] }), file('2.json', { queues: [queue('b')] })];
    const { code, stdout } = await run(['diff-definitions', one, other]);
    expect({ code, stdout }).toEqual({ code: 1, stdout: `--- ${one}\n+++ ${other}\n- queue a in /\n+ queue b in /\n` });
    expect((await run(['diff-definitions', one, join(place, 'gone.json')])).code).toBe(66);
    expect((await run(['diff-definitions', one, 'nowhere'])).code).toBe(78);
  });

  it('names an invalid file and the reason', async () => {
    const good = file('1.json', { queues: [] });
    writeFileSync(join(place, 'text.json'), 'no JSON');
    mkdirSync(join(place, 'empty'));
    for (const [name, expected, reason] of [
      ['gone.json', 66, 'gone.json cannot be read: no such file or directory'],
      ['text.json', 65, 'text.json is not valid JSON'],
      ['empty', 66, join('empty', 'definitions.json')],
      ['text.json/below', 66, 'a part of its path is a file'],
    ] as const) {
      const { code, stderr } = await run(['diff-definitions', good, join(place, name)]);
      expect({ code, stderr }).toEqual({ code: expected, stderr: expect.stringContaining(reason) });
    }
  });
});

describe('restore', () => {
  it('refuses a directory that is not a backup before connecting', async () => {
    const { code, stderr } = await run(['restore', 'plan', place, '--data']);
    expect({ code, stderr }).toEqual({ code: 65, stderr: expect.stringContaining('is not a backup') });
    const gone = await run(['restore', 'plan', join(place, 'gone'), '--data']);
    expect(gone).toMatchObject({ code: 66, stderr: expect.stringContaining('no such file or directory') });
  });
});

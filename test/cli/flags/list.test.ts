import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { applyListOptions, parseFilter, parseLimit } from '../../../src/cli/flags/list.ts';
import { UsageError } from '../../../src/errors.ts';
import { Atom, Float } from '../../../src/format/erlang/term.ts';
import { nothing, type Result, type Row, type Rows } from '../../../src/format/result.ts';
import { type Broker, broker } from '../broker.ts';
import { run } from '../world.ts';

const rows: readonly Row[] = [
  ['b', 20, new Atom('running')],
  ['a', 3, new Atom('running')],
  ['é', new Atom(''), new Atom('down')],
  ['c', new Float(3.5), new Atom('')],
];
const list: Rows = { kind: 'rows', columns: ['name', 'messages', 'state'], rows, streamed: true };
const filter = (...texts: string[]) => texts.map(parseFilter);

async function names(options: Parameters<typeof applyListOptions>[1]): Promise<string> {
  const result = await applyListOptions(list, options);
  if (result.kind !== 'rows' || !(Symbol.iterator in result.rows)) throw new Error('no rows');
  return [...result.rows].map(([name]) => name).join('');
}

describe('--sort', () => {
  it.each([
    ['name', 'abcé'],
    ['-name', 'écba'],
    // Numbers sort numerically. Empty values come last in both directions.
    ['messages', 'acbé'],
    ['-messages', 'bcaé'],
    ['state', 'ébac'],
  ])('%s', async (sort, order) => expect(await names({ sort })).toBe(order));

  it('suggests the closest column', async () => {
    const hint = 'Did you mean messages? Its columns: name, messages, state.';
    await expect(applyListOptions(list, { sort: '-mesages' })).rejects.toMatchObject({ exitCode: 64, hint });
  });
});

describe('--filter', () => {
  it.each([
    ['messages>3', 'bc'],
    ['messages >= 3', 'bac'],
    ['messages<4', 'ac'],
    ['messages<=3', 'a'],
    ['messages=20', 'b'],
    ['messages!=20', 'aéc'],
    ['state=running', 'ba'],
    ['state==running', 'ba'],
    ['state!=running', 'éc'],
    ['state=', 'c'],
    ['name>a', 'béc'],
    ['name~^[a-b]$', 'ba'],
  ])('%s', async (text, order) => expect(await names({ filter: filter(text) })).toBe(order));

  it.each([
    ['tags=administrator', 'ab'],
    ['tags!=administrator', 'cd'],
    ['tags=admin', ''],
    ['tags=[]', 'd'],
  ])('%s takes = on a list for "contains"', async (text, wanted) => {
    const tags = { a: ['administrator'], b: ['monitoring', 'administrator'], c: ['monitoring'], d: [] };
    const rows = Object.entries(tags).map(([user, all]) => [user, all.map((tag) => new Atom(tag))]);
    const result = await applyListOptions({ ...list, columns: ['user', 'tags'], rows }, { filter: filter(text) });
    expect(result).toMatchObject({ rows: rows.filter(([user]) => wanted.includes(String(user))) });
  });

  it.each(['messages', '>3', 'name~(', ''])('refuses %j', (text) => expect(() => filter(text)).toThrow(UsageError));

  it('refuses text for a numeric column, and a column that is not listed', async () => {
    await expect(applyListOptions(list, { filter: filter('messages>many') })).rejects.toBeInstanceOf(UsageError);
    await expect(applyListOptions(list, { filter: filter('nmae=a') })).rejects.toMatchObject({
      message: '--filter: this list has no column "nmae"',
    });
  });
});

it('filters, sorts and limits in that order, also for streamed rows', async () => {
  expect(await names({ filter: filter('messages>0'), sort: '-messages', limit: 2 })).toBe('bc');
  expect(await names({ limit: 0 })).toBe('');
  async function* slowly() {
    for (const row of rows) yield [row];
  }
  const result = await applyListOptions({ ...list, rows: slowly() } as Result, { sort: 'name', limit: 1 });
  expect(result).toMatchObject({ rows: [['a', 3, { name: 'running' }]], streamed: true });
});

it.each(['-1', 'some', '1.5', ''])('refuses --limit %j', (word) => expect(() => parseLimit(word)).toThrow(UsageError));

it('does not sort a Result that is not a list of rows', async () => {
  expect(await applyListOptions(nothing, {})).toBe(nothing);
  await expect(applyListOptions(nothing, { limit: 1 })).rejects.toBeInstanceOf(UsageError);
  const passed: Result = { kind: 'passed', start: async () => 0 };
  await expect(applyListOptions(passed, { limit: 1 })).rejects.toThrow("cannot be applied to the node tool's output");
});

describe('on a command line', () => {
  const queue = (name: string, messages: number) => ({ name, vhost: '/', type: 'classic', messages });
  let node: Broker;
  beforeEach(async () => {
    node = await broker({ 'GET queues/%2F': [queue('a', 1), queue('b', 3), queue('c', 2)] });
  });
  afterEach(() => node.stop());
  const ask = (...words: string[]) => run(['--url', node.url, 'list_queues', '-s', ...words]);

  it('--sort accepts -COLUMN as a separate argument', async () => {
    expect((await ask('--sort', '-messages', '--limit', '2')).stdout).toBe('b\t3\nc\t2\n');
    expect((await ask('--sort=-messages', '--filter', 'messages<3')).stdout).toBe('c\t2\na\t1\n');
  });

  it('the conditions of --filter add up', async () => {
    expect((await ask('--filter', 'messages>1', '--filter', 'messages<3')).stdout).toBe('c\t2\n');
  });

  it('--sort accepts -COLUMN even if it begins like an option', async () => {
    expect((await ask('--sort', '-name')).stdout).toBe('c\t2\nb\t3\na\t1\n');
    expect((await ask('--sort=-name', '--limit', '1')).stdout).toBe('c\t2\n');
    expect((await ask('--sort', '--limit', '1')).code).toBe(64);
  });

  it('is refused without a fallback if only the node tool could answer', async () => {
    const { code, stdout, stderr } = await ask('pid', '--sort', 'pid');
    expect({ code, stdout }).toEqual({ code: 64, stdout: '' });
    expect(stderr).toContain("--sort cannot be applied to the node tool's output");
    expect(stderr).toContain('HTTP does not provide pid');
    expect(stderr).not.toContain('Asking');
  });
});

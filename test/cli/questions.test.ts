import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { BaseCommand } from '../../src/cli/base-command.ts';
import { Terminal } from '../../src/cli/process/terminal.ts';
import { value } from '../../src/format/result.ts';
import { type Broker, broker } from './broker.ts';
import { type Ran, table, World, type WorldOptions } from './world.ts';

let node: Broker;
beforeEach(async () => {
  node = await broker({ 'PUT users/alice': 201, 'GET users': [] });
});

describe('a question', () => {
  class AskMe extends BaseCommand {
    async run() {
      return value((await this.context.confirm('Go on?')) ? 'done' : 'left');
    }
  }
  const ask = async (argv: readonly string[], typed?: string, options?: WorldOptions): Promise<Ran> => {
    const world = new World(options);
    const running = new AskMe(['--api-only', ...argv], table.config, world.outside)._run();
    if (typed !== undefined) await whenAsked(world, 'Go on?', typed);
    const code = await running;
    return { code, stdout: world.stdout, stderr: world.stderr };
  };

  it('fails with 64 without a terminal and changes nothing', async () => {
    const ran = await ask([]);
    expect(ran).toMatchObject({ code: 64, stdout: '' });
    expect(ran.stderr).toContain('Add --yes to confirm. Nothing was changed.');
  });

  it('names the cluster, and the variable that chose it', async () => {
    const ran = await ask([], undefined, { env: { RABBITCTL_URL: 'http://127.0.0.1:1' } });
    expect(ran.stderr).toContain('Cluster: http://127.0.0.1:1 (environment RABBITCTL_URL)\n  Go on?');
  });

  it('--yes answers it, with or without a terminal', async () => {
    expect(await ask(['--yes'])).toEqual({ code: 0, stdout: 'done\n', stderr: '' });
    expect(await ask(['--yes'], undefined, { terminal: true })).toMatchObject({ code: 0, stdout: 'done\n' });
  });

  it.each([
    ['y', 'done\n'],
    ['YES', 'done\n'],
    ['n', 'left\n'],
    ['', 'left\n'],
    ['yesterday', 'left\n'],
  ])('%j typed on a terminal', async (typed, stdout) => {
    const ran = await ask([], `${typed}\r`, { terminal: true });
    expect(ran).toMatchObject({ code: 0, stdout });
    expect(ran.stderr).toContain('Go on? [y/N] ');
  });

  it('ends with 130 on Ctrl-C', async () => {
    expect(await ask([], '\u0003', { terminal: true })).toMatchObject({ code: 130, stdout: '' });
  });
});

it('two questions at once are asked one after the other, each with its own answer', async () => {
  const world = new World({ terminal: true });
  const terminal = new Terminal(world.outside);
  const answers = Promise.all([terminal.readSecret('of mq1: '), terminal.readSecret('of mq2: ')]);
  await whenAsked(world, 'of mq1: ', 'one\r');
  await whenAsked(world, 'of mq2: ', 'two\r');
  expect(await answers).toEqual(['one', 'two']);
  expect(world.stderr).toBe('of mq1: \nof mq2: \n');
});

it('Ctrl-C at one question also cancels the queued questions', async () => {
  const world = new World({ terminal: true });
  const terminal = new Terminal(world.outside);
  const answers = Promise.allSettled([terminal.readSecret('of mq1: '), terminal.readSecret('of mq2: ')]);
  await whenAsked(world, 'of mq1: ', '\u0003');
  expect(await answers).toMatchObject([{ reason: { exitCode: 130 } }, { reason: { exitCode: 130 } }]);
  expect(world.stderr).not.toContain('of mq2');
});

describe('a password', () => {
  const add = (world: World): Promise<Ran> => world.run(['--url', node.url, '--api-only', '-q', 'add_user', 'alice']);
  const sent = () => node.seen.filter(({ method }) => method === 'PUT').map(({ body }) => body);

  it('is the first line of a pipe', async () => {
    expect(await add(new World({ input: 's3cret\nnot this\n' }))).toMatchObject({ code: 0, stdout: '', stderr: '' });
    expect(sent()).toEqual([{ password: 's3cret', tags: '' }]);
  });

  it('may be empty, unterminated or Unicode, and is trimmed', async () => {
    for (const input of ['\n', ' \tpässwörd ☃ ']) expect((await add(new World({ input }))).code).toBe(0);
    expect(sent()).toEqual([
      { password: '', tags: '' },
      { password: 'pässwörd ☃', tags: '' },
    ]);
  });

  it('fails on an empty pipe and sends nothing', async () => {
    const ran = await add(new World());
    expect(ran).toMatchObject({ stdout: '', stderr: expect.stringContaining('no password on stdin') });
    expect(ran.code).not.toBe(0);
    expect(sent()).toEqual([]);
  });

  it('is typed on a terminal without being shown', async () => {
    const world = new World({ terminal: true });
    const running = add(world);
    await whenAsked(world, 'Password: ', 's3cret\r');
    expect(await running).toMatchObject({ code: 0, stdout: '', stderr: 'Password: \n' });
    expect(sent()).toEqual([{ password: 's3cret', tags: '' }]);
  });

  it('ends with 130 on Ctrl-C while waiting for a pipe', async () => {
    const world = new World({ open: true });
    const running = add(world);
    await sleep(100);
    world.interrupt();
    expect(await running).toMatchObject({ code: 130, stderr: 'Error: interrupted\n' });
  });

  it('is read for the API and then for the new user, as two lines of one pipe', async () => {
    const world = new World({ input: 'mine\ntheirs\n' });
    const ran = await world.run([
      '--url',
      node.url,
      '--api-only',
      '-q',
      '--username',
      'ops',
      '--password-stdin',
      'add_user',
      'alice',
    ]);
    expect(ran).toMatchObject({ code: 0, stderr: '' });
    expect(sent()).toEqual([{ password: 'theirs', tags: '' }]);
  });

  it('for the API needs a terminal for its prompt', async () => {
    const world = new World({ terminal: true });
    const running = world.run(['--url', node.url, '--username', 'ops', '-q', 'list_users']);
    await whenAsked(world, 'Password for ops: ', 's3cret\r');
    expect(await running).toMatchObject({ code: 0 });
    const without = await new World().run(['--url', node.url, '--username', 'ops', 'list_users']);
    expect(without).toMatchObject({ code: 64 });
    expect(without.stderr).toContain('there is no terminal to ask');
  });
});

/** Types once the question appears, as a person would. */
async function whenAsked(world: World, question: string, typed: string): Promise<void> {
  while (!world.stderr.includes(question)) await sleep(10);
  world.stdin.write(typed);
}

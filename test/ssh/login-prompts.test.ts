import type ssh2 from 'ssh2';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { lacks } from '../helpers/programs.mjs';
import { describeUnless } from '../helpers/skipping.ts';
import { done, OwnServers } from './own-servers.ts';

describeUnless(lacks('ssh-keygen'), 'server prompts', () => {
  let servers: OwnServers;
  beforeAll(async () => {
    servers = await OwnServers.create();
  });
  afterAll(() => servers?.remove());

  /** Returns the prompts that the user sees, and answers each with `x`. */
  async function shown(prompts: readonly string[], name = '', instructions = ''): Promise<readonly string[]> {
    const questions = prompts.map((prompt) => ({ prompt, echo: false }));
    const login = (context: ssh2.AuthContext) => {
      if (context.method !== 'keyboard-interactive') return context.reject(['keyboard-interactive']);
      const judge = (answers: readonly string[]) =>
        answers.join('') === 'x'.repeat(prompts.length) ? context.accept() : context.reject();
      context.prompt(questions, name, instructions, judge);
    };
    const asked: string[] = [];
    const askSecret = async (prompt: string) => {
      asked.push(prompt);
      return 'x';
    };
    const host = await servers.start({ login, exec: done }, { askSecret });
    expect(await host.run(['x'])).toMatchObject({ stdout: 'done' });
    return asked;
  }

  it('name the host each time', async () => {
    expect(await shown(['Password: ', 'Code: '])).toEqual(['(joe@127.0.0.1) Password: ', '(joe@127.0.0.1) Code: ']);
  });

  it('follow the instructions of the server', async () => {
    const instructions = 'Open https://gw.example/login?code=ABCD\r\nto sign in\r\n';
    expect(await shown(['Press Enter when done: ', 'Sure? '], 'Gateway', instructions)).toEqual([
      'Gateway\nOpen https://gw.example/login?code=ABCD\nto sign in\n(joe@127.0.0.1) Press Enter when done: ',
      '(joe@127.0.0.1) Sure? ',
    ]);
  });

  it('have their control characters escaped', async () => {
    expect(await shown(['\x1b[2JCode\x07: '], '\x1b]0;title\x07', 'a\rb')).toEqual([
      '\\e]0;title\\x07\na\\rb\n(joe@127.0.0.1) \\e[2JCode\\x07: ',
    ]);
  });
});

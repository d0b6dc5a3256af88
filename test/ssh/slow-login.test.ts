import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import type ssh2 from 'ssh2';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { lacks } from '../helpers/programs.mjs';
import { describeUnless } from '../helpers/skipping.ts';
import { sayHello } from './hello.ts';
import { cut, done, OwnServers } from './own-servers.ts';
import { eventually, noSshd, processesWith, Scratch } from './sshd.ts';

/** As in ssh, ConnectTimeout covers only the connection and the key exchange. */
const connectDeadline = 2500;
const longer = 4000;

describeUnless(lacks('ssh-keygen'), 'a login that outlasts ConnectTimeout', () => {
  let servers: OwnServers;
  beforeAll(async () => {
    servers = await OwnServers.create();
  });
  afterAll(() => servers?.remove());

  it('succeeds when the server is slow', async () => {
    const login = (context: ssh2.AuthContext) =>
      context.method === 'publickey' ? void setTimeout(() => context.accept(), longer) : context.reject(['publickey']);
    const host = await servers.start({ login, exec: done }, { connectDeadline });
    expect(await host.run(['x'])).toMatchObject({ stdout: 'done' });
  });

  it('succeeds when it needs approval on another device', async () => {
    const login = (context: ssh2.AuthContext) => {
      if (context.method !== 'keyboard-interactive') return context.reject(['keyboard-interactive']);
      context.prompt([{ prompt: 'Code: ', echo: false }], () => setTimeout(() => context.accept(), longer));
    };
    const host = await servers.start({ login, exec: done }, { connectDeadline, askSecret: async () => '' });
    expect(await host.run(['x'])).toMatchObject({ stdout: 'done' });
  });

  it('mentions a pending approval if the server disconnects', async () => {
    const host = await servers.start({ login: (_context, connection) => cut(connection) });
    await expect(host.run(['x'])).rejects.toMatchObject({
      message: expect.stringContaining('closed the connection before the login completed'),
      hint: expect.stringContaining('LoginGraceTime'),
    });
  });
});

describeUnless(noSshd, 'an agent that asks for each use of a key', () => {
  let scratch: Scratch;
  let agent: ChildProcess;
  beforeAll(async () => {
    scratch = await Scratch.create();
    const askpass = scratch.path('askpass');
    await writeFile(askpass, `#!/bin/sh\nsleep ${longer / 1000}\n`, { mode: 0o755 });
    const env = { ...process.env, SSH_ASKPASS: askpass, SSH_ASKPASS_REQUIRE: 'force', DISPLAY: ':0' };
    agent = spawn('ssh-agent', ['-D', '-a', scratch.path('agent')], { stdio: 'ignore', env });
    expect(await eventually(() => existsSync(scratch.path('agent')))).toBe(true);
    const agentEnv = { ...process.env, SSH_AUTH_SOCK: scratch.path('agent') };
    execFileSync('ssh-add', ['-q', '-c', scratch.path('id')], { env: agentEnv });
  });
  afterAll(async () => {
    agent?.kill();
    await scratch?.remove();
  });

  it('is waited for, also by hosts whose turn comes later', async () => {
    const sshd = await scratch.start('one');
    const lines = [`IdentityAgent ${scratch.path('agent')}`];
    const hello = () => sayHello(scratch, sshd, lines, { connectDeadline, identity: ['/nowhere'] });
    const first = hello();
    // While the agent prompts the user, it answers no other request.
    expect(await eventually(() => processesWith(scratch.path('askpass')).length > 0)).toBe(true);
    expect(await Promise.all([first, hello()])).toEqual(['hello\n', 'hello\n']);
  });
});

import { writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loginMethods } from '../../src/ssh/login.ts';
import { parseOptions } from '../../src/ssh/ssh-config.ts';
import { describeUnless } from '../helpers/skipping.ts';
import { sayHello } from './hello.ts';
import { me, noSshd, Scratch } from './sshd.ts';

describe('login methods', () => {
  it.each([
    ['', ['publickey', 'keyboard-interactive', 'password']],
    ['pubkeyauthentication true\npasswordauthentication yes', ['publickey', 'keyboard-interactive', 'password']],
    ['pubkeyauthentication false\nkbdinteractiveauthentication no', ['password']],
    ['pubkeyauthentication no\npasswordauthentication no', ['keyboard-interactive']],
    ['preferredauthentications gssapi-with-mic,password,publickey', ['password', 'publickey']],
    ['preferredauthentications password,publickey\npasswordauthentication no', ['publickey']],
  ])('follow ssh_config: %j', (options, methods) => {
    expect(loginMethods(parseOptions(options))).toEqual(methods);
  });
});

describeUnless(noSshd, 'a real sshd that allows few attempts', () => {
  let scratch: Scratch;
  let strangers: string[];
  beforeAll(async () => {
    scratch = await Scratch.create();
    strangers = ['a', 'b', 'c'].map((name) => scratch.keygen(name));
  });
  afterAll(() => scratch?.remove());

  it.each(['PubkeyAuthentication no', 'PreferredAuthentications password'])(
    'is offered no keys if ssh_config says %s',
    async (line) => {
      const name = line.split(' ')[0] ?? '';
      const sshd = await scratch.start(name, ['PasswordAuthentication yes', 'MaxAuthTries 2', 'LogLevel VERBOSE']);
      const prompts: string[] = [];
      const askSecret = async (prompt: string) => {
        prompts.push(prompt);
        return 'wrong';
      };
      await expect(sayHello(scratch, sshd, [line], { identity: strangers, askSecret })).rejects.toThrow();
      expect(prompts[0]).toBe(`${me}@127.0.0.1's password: `);
      expect(sshd.log).not.toContain('publickey');
      await expect(sayHello(scratch, sshd, [line], { identity: strangers })).rejects.toMatchObject({
        name: 'NotPermitted',
        hint: expect.stringMatching(/^No key was tried: .*ssh\/config.*\nThe server accepts: publickey, password\n/),
      });
    },
  );

  it('accepts two keys after other keys, as it does from ssh', async () => {
    const sshd = await scratch.start('two', ['AuthenticationMethods publickey,publickey', 'MaxAuthTries 4']);
    const keys = [scratch.path('id'), scratch.keygen('second')];
    const allowed = await Promise.all(['id', 'second'].map((name) => scratch.publicKey(name)));
    await writeFile(`${sshd.directory}/authorized_keys`, allowed.join('\n'));
    expect(await sayHello(scratch, sshd, [], { identity: [...strangers, ...keys] })).toBe('hello\n');
  });

  it('gives an error that names too many keys as the cause', async () => {
    const sshd = await scratch.start('strict', ['MaxAuthTries 2']);
    const tooMany = { name: 'NotPermitted', message: expect.stringContaining('too many keys were tried') };
    await expect(sayHello(scratch, sshd, [], { identity: strangers })).rejects.toMatchObject(tooMany);
    const revoked = ['RevokedHostKeys /dev/null']; // selects the system's ssh
    await expect(sayHello(scratch, sshd, revoked, { identity: strangers })).rejects.toMatchObject(tooMany);
  });
});

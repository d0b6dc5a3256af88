import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { json, serve } from '../api/servers.ts';
import { lacks } from '../helpers/programs.mjs';
import { skipWithout, titled } from '../helpers/skipping.ts';
import { tryRun } from '../lab/child-process.ts';
import { installMissing, labUnavailable } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { builtTool } from './built-tool.ts';

// Tests TAB in real shells. A stub program prints each argument of the completed line in brackets.

const place = mkdtempSync(join(tmpdir(), 'rabbitctl-shells-'));
let env: Record<string, string> = {};

beforeAll(async () => {
  // If the shells cannot be installed, only the existing ones are tested.
  if (labUnavailable() === undefined) await installMissing(['zsh', 'fish', 'bsdutils'], reportToStderr);
  const tool = await builtTool();
  const called = process.env.RABBITCTL_BIN ? `"${tool}"` : `"${process.execPath}" "${tool}"`;
  const server = await serve((request, response) => {
    const names = request.url?.startsWith('/api/queues/') ? ['my queue', 'it$x', 'rabbit@a:b'] : ['shop'];
    json(response, { page_count: 1, items: names.map((name) => ({ name })) });
  });
  const bin = join(place, 'bin');
  mkdirSync(bin);
  // The layout of an npm installation. rabbitmq-queues links to rabbitctl; rabbitmqctl is a separate tool.
  const program = join(place, 'rabbitctl/bin/run.js');
  mkdirSync(dirname(program), { recursive: true });
  symlinkSync(program, join(bin, 'rabbitctl'));
  symlinkSync(program, join(bin, 'rabbitmq-queues'));
  mkdirSync(join(place, 'real'));
  for (const file of [join(bin, 'rabbitmqctl'), join(place, 'real/rabbitmq-queues')]) {
    writeFileSync(file, '#!/bin/sh\necho "real:[$*]"\n', { mode: 0o755 });
  }
  writeFileSync(
    program,
    `#!/bin/sh\ncase $1 in\n__complete|completion) exec ${called} "$@" ;;\nesac\nprintf 'ran:'; printf '[%s]' "$@"; echo\n`,
  );
  chmodSync(program, 0o755);
  env = {
    PATH: `${bin}:${process.env.PATH}`,
    HOME: place,
    TERM: 'xterm',
    LANG: 'C.UTF-8',
    RABBITCTL_URL: `http://127.0.0.1:${server.port}`,
    XDG_CACHE_HOME: place,
    // This machine may be busy.
    RABBITCTL_PATIENT: '1',
    XDG_CONFIG_HOME: place,
  };
  writeFileSync(
    join(place, '.zshrc'),
    'autoload -U compinit; compinit -u\nPS1="ready$ "\nsource <(rabbitctl completion zsh)\n',
  );
  writeFileSync(join(place, 'bashrc'), 'PS1="ready$ "\neval "$(rabbitctl completion bash)"\n');
  writeFileSync(join(place, 'bashrc-3.2'), `enable -n compopt\n. ${join(place, 'bashrc')}\n`);
  writeFileSync(join(place, 'config-file'), '');
  mkdirSync(join(place, 'config-folder'));
  mkdirSync(join(place, 'fish'));
  writeFileSync(
    join(place, 'fish/config.fish'),
    'rabbitctl completion fish | source\nset fish_greeting\nfunction fish_prompt; echo -n "ready\\$ "; end\n',
  );
});

/** A shell in a terminal (`script`), and its output. */
class TypedShell {
  readonly #child;
  #shown = '';

  constructor(shell: string) {
    this.#child = spawn('script', ['-qec', shell, '/dev/null'], {
      env,
      cwd: place,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#child.stdout.on('data', (chunk: Buffer) => (this.#shown += chunk));
  }

  /** Types keys and waits for the expected output. */
  async type(keys: string, expected: string): Promise<void> {
    const before = this.#shown.length;
    this.#child.stdin.write(keys);
    await vi.waitFor(() => expect(this.#shown.slice(before)).toContain(expected), { timeout: 40_000, interval: 50 });
  }

  /** Resolves to the whole screen output. */
  async leave(): Promise<string> {
    const closed = new Promise((resolve) => this.#child.once('close', resolve));
    this.#child.stdin.end('exit\r');
    await closed;
    return this.#shown;
  }
}

/** The keys, the completed line, and the command that then runs. */
const typed = [
  ['rabbitctl list_que\t', 'list_queues', 'ran:[list_queues]'],
  ['rabbitctl list_queues --formatter json_\t', 'json_stream', 'ran:[list_queues][--formatter][json_stream]'],
  ['rabbitctl list_queues --formatter=json_\t', 'json_stream', 'ran:[list_queues][--formatter=json_stream]'],
  ['rabbitctl list_queues --onl\t', '--online', 'ran:[list_queues][--online]'],
  ['rabbitctl purge_queue my\t', 'my\\ queue', 'ran:[purge_queue][my queue]'],
  ["rabbitctl purge_queue 'my\t", 'my queue', 'ran:[purge_queue][my queue]'],
  ['rabbitctl purge_queue it\t', 'it\\$x', 'ran:[purge_queue][it$x]'],
  ['rabbitctl purge_queue rabbit@\t', 'a:b', 'ran:[purge_queue][rabbit@a:b]'],
  ['rabbitctl plugins en\t', 'enable', 'ran:[plugins][enable]'],
  ['rabbitctl help plugins en\t', 'enable', 'ran:[help][plugins][enable]'],
  ['rabbitctl --config config-fi\t', 'config-file', 'ran:[--config][config-file]'],
  ['rabbitctl --config=config-fi\t', 'config-file', 'ran:[--config=config-file]'],
  ['rabbitctl install-links config-fo\t', 'config-folder', 'ran:[install-links][config-folder'],
  ['rabbitctl diff-definitions config-fi\t', 'config-file', 'ran:[diff-definitions][config-file]'],
  ['rabbitctl list_queues name < config-fi\t', 'config-file', 'ran:[list_queues][name]'],
  // A link to rabbitctl, and the node tool, which rabbitctl must not complete.
  ['rabbitmq-queues purge_queue my\t', 'my\\ queue', 'ran:[purge_queue][my queue]'],
  ['rabbitmqctl config-fi\t', 'config-file', 'real:[config-file]'],
  // The node tool by its path. The bare name is still a link to rabbitctl.
  ['real/rabbitmq-queues config-fi\t', 'config-file', 'real:[config-file]'],
  ['rabbitmq-queues purge_queue my\t', 'my\\ queue', 'ran:[purge_queue][my queue]'],
] as const;

describe.each([
  ['bash', `bash --noprofile --rcfile ${join(place, 'bashrc')} -i`],
  ['bash without compopt, as 3.2 of macOS is', `bash --noprofile --rcfile ${join(place, 'bashrc-3.2')} -i`],
  ['zsh', 'zsh -i'],
  ['fish', 'fish -i'],
])('%s', (name, command) => {
  const lack = name.startsWith('bash') ? lacks('script') : labUnavailable();
  it.skipIf(lack)(titled('TAB completes commands, options, values, names, files', lack), async () => {
    const shell = new TypedShell(command);
    await shell.type('', 'ready$ ');
    for (const [keys, completed, ran] of typed) {
      // fish draws its line in pieces, so only the command that runs is checked.
      await shell.type(keys, name === 'fish' ? '' : completed);
      await shell.type('\r', ran);
    }
    expect(await shell.leave()).not.toContain('no completion specification');
  });
});

it('a slow cluster does not block the prompt, and the next TAB offers its names', async (context) => {
  skipWithout(context, 'ps');
  const server = await serve(async (_, response) => {
    await sleep(700);
    json(response, [{ name: 'rabbit@late' }]);
  });
  const { RABBITCTL_PATIENT: _, ...hasty } = env;
  const late = { ...hasty, RABBITCTL_URL: `http://127.0.0.1:${server.port}` };
  const line = ['add_user', 'alice', 'typed-secret', '--node'];
  const complete = async () =>
    (await tryRun(['rabbitctl', '__complete', 'fish', '=', ...line], { env: late, deadline: 30 })).stdout;
  expect(await complete()).toBe('');
  // The background process does not expose the typed line.
  const { stdout: processes } = await tryRun(['ps', '-ww', '-eo', 'args']);
  const asking = processes.split('\n').filter((words) => words.includes(' __complete'));
  expect(asking).not.toEqual([]);
  expect(asking.filter((words) => words.includes('typed-secret'))).toEqual([]);
  await vi.waitFor(async () => expect(await complete()).toBe('rabbit@late\n'), { timeout: 20_000, interval: 300 });
});

it('an unwritable cache does not block the prompt', async () => {
  const server = await serve((_, response) => json(response, [{ name: 'alice' }]));
  const unkept = { ...env, RABBITCTL_URL: `http://127.0.0.1:${server.port}`, XDG_CACHE_HOME: '/proc/nix' };
  const options = { env: unkept, deadline: 20 };
  expect(await tryRun(['rabbitctl', '__complete', 'fish', '=', 'delete_user'], options)).toMatchObject({
    code: 0,
    stdout: 'alice\n',
  });
});

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { serve } from '../api/servers.ts';
import { broker } from '../cli/broker.ts';
import { builtTool } from '../cli/built-tool.ts';
import { type Ended, ended, runTool, start } from '../cli/run-tool.ts';

describe.skipIf(process.env.RABBITCTL_BIN)('the chunks of the npm package', () => {
  let built = '';
  beforeAll(async () => {
    built = join(await builtTool(), '../..');
  });

  const remove = (installed: string) => rmSync(installed, { recursive: true });

  // One case for each reason to load all code. Among them they need yaml, amqplib and ssh2.
  it.each([
    { line: 'list_users -o yaml --retry 1s', code: 0, prints: 'user: ann\n' },
    { line: 'dump-messages orders --amqp-url amqp://OTHER', code: 69, prints: 'Frame size' },
    { line: 'drain-node rabbit@mq1 --yes', code: 69, prints: 'before the login completed' },
    { line: 'watch --for 1s', code: 0, prints: '"rabbit@mq1"' },
    { line: 'health --every 1s --for 1s', code: 2, prints: 'reach rabbit@mq1' },
    { line: 'await-queue orders --empty', code: 65, prints: "Virtual host '/' does not exist" },
    { line: '-n rabbit@mq1 log_tail_stream', code: 69, prints: 'before the login completed' },
  ])('$line goes on after the package is removed', async ({ line, code, prints }) => {
    const run = await runThrough(remove, line);
    expect([run.code, run.stdout + run.stderr]).toEqual([code, expect.stringContaining(prints)]);
  });

  it('such a command runs no code of an update', async () => {
    const overwrite = (installed: string) => {
      for (const entry of readdirSync(installed, { recursive: true, withFileTypes: true }))
        if (entry.isFile()) writeFileSync(join(entry.parentPath, entry.name), 'throw new Error("another version");');
    };
    const run = await runThrough(overwrite, 'list_users --silent --retry 1s');
    expect(run).toMatchObject({ code: 0, stdout: 'ann\t[]\n', stderr: '' });
  });

  it('a short command says that the package has changed', async () => {
    const run = await runThrough(remove, 'list_users');
    expect(run).toMatchObject({ code: 71, stderr: expect.stringMatching(/^Error: .* updated or removed .*\n.*\n$/) });
  });

  it('loads every command', async () => {
    const script = `require(process.argv[1]).builtConfig()
      .then(({ commands }) => Promise.all(commands.map((command) => command.load())))
      .then((loaded) => console.log(loaded.filter(({ prototype }) => prototype.run).length))`;
    const run = await ended(start(process.execPath, ['-e', script, join(built, 'dist/code/main.cjs')]));
    const files = readdirSync(join(built, 'src/commands'), { recursive: true, encoding: 'utf8' });
    const count = files.filter((file) => file.endsWith('.ts')).length;
    expect(run).toMatchObject({ code: 0, stderr: '', stdout: `${count}\n` });
  });

  it('a short command opens few files, and leaves the slow parts of Node alone', async () => {
    const { url } = await broker({ 'GET users': [] });
    const report = join(temporaryDirectory(), 'report.cjs');
    const loaded = 'JSON.stringify({ files: Object.keys(require.cache).length, builtIn: process.moduleLoadList })';
    writeFileSync(report, `process.on('exit', () => console.log(${loaded}));`);
    const argv = ['--url', url, '--api-only', '--silent', 'list_users'];
    const run = await runTool(join(built, 'bin/run.js'), argv, { NODE_OPTIONS: `--require ${report}` });
    const { files, builtIn } = JSON.parse(run.stdout) as { files: number; builtIn: string[] };
    expect(files).toBeLessThan(25);
    expect(builtIn.filter((name) => /^NativeModule (http2|crypto|tls|readline|perf_hooks)$/.test(name))).toEqual([]);
  });

  /** Runs the line in a new installation, and changes that when the command has started. */
  async function runThrough(change: (installed: string) => void, line: string): Promise<Ended> {
    const { url } = await broker({
      'GET users': [{ name: 'ann', tags: [] }],
      'GET queues/%2F/orders': { name: 'orders', vhost: '/', type: 'classic', arguments: {}, messages: 1 },
    });
    // Speaks neither SSH nor AMQP.
    const other = `127.0.0.1:${(await serve(() => {})).port}`;
    const place = temporaryDirectory();
    const none = ['IdentityFile', 'IdentityAgent', 'UserKnownHostsFile', 'GlobalKnownHostsFile'];
    writeFileSync(join(place, 'ssh'), none.map((option) => `${option} none\n`).join(''));
    const entry = `nodes = ["rabbit@mq1"]\napi = { url = "${url}" }\nssh = { config_file = "${place}/ssh" }\n`;
    const config = join(place, 'config');
    execFileSync('mkfifo', [config]);
    const argv = ['--config', config, '--ssh', `ops@${other}`, ...line.replace('OTHER', other).split(' ')];
    const installed = join(place, 'rabbitctl');
    for (const path of ['bin', 'dist/code']) cpSync(join(built, path), join(installed, path), { recursive: true });
    const run = runTool(join(installed, 'bin/run.js'), argv, { HOME: place, NODE_DISABLE_COMPILE_CACHE: '1' });
    // The pipe opens when the command has started and waits for its config file.
    const pipe = await open(config, 'w');
    change(installed);
    await pipe.writeFile(`default = "one"\n[clusters.one]\n${entry}`);
    await pipe.close();
    return run;
  }
});

function temporaryDirectory(): string {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-chunks-'));
  onTestFinished(() => rmSync(place, { recursive: true, force: true }));
  return place;
}

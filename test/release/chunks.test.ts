import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { serve } from '../api/servers.ts';
import { broker } from '../cli/broker.ts';
import { builtTool } from '../cli/built-tool.ts';
import { ended, runTool, start } from '../cli/run-tool.ts';
import { recordedRun } from '../surface/recorded-run.ts';

describe.skipIf(process.env.RABBITCTL_BIN)('the chunks of the npm package', () => {
  let built = '';
  beforeAll(async () => {
    built = join(await builtTool(), '../..');
  });

  /** Each case names the libraries that it loads after the config file, and a part of its output. */
  const cases = [
    { libraries: ['undici.cjs', 'yaml.cjs'], line: 'list_users -o yaml', prints: /: ann\n/ },
    { libraries: ['ssh2.cjs'], line: '-n rabbit@mq1 on-node -- rabbitmqctl version', prints: /127\.0\.0\.1/ },
    { libraries: ['amqplib.cjs'], line: 'dump-messages orders --amqp-url amqp://OTHER', prints: /AMQP/ },
  ];

  const changes = {
    removal: (installed: string) => rmSync(installed, { recursive: true }),
    // Unlike npm, this keeps the inodes, so even an open file would not help.
    overwriting: (installed: string) => {
      for (const entry of readdirSync(installed, { recursive: true, withFileTypes: true }))
        if (entry.isFile()) writeFileSync(join(entry.parentPath, entry.name), 'throw new Error("another version");');
    },
  };

  it.each(cases)('a running command loads $libraries after the package has changed', async (one) => {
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
    const argv = ['--config', config, '--ssh', `ops@${other}`, ...one.line.replace('OTHER', other).split(' ')];

    const runThrough = async (change: (installed: string) => void) => {
      const installed = install();
      const run = recordedRun(join(installed, 'bin/run.js'), argv);
      // The pipe opens when the command has started and waits for its config file.
      const pipe = await open(config, 'w');
      change(installed);
      await pipe.writeFile(`default = "one"\n[clusters.one]\n${entry}`);
      await pipe.close();
      return run;
    };

    const undisturbed = await runThrough(() => {});
    expect(undisturbed.files).toEqual(expect.arrayContaining(one.libraries));
    expect(undisturbed.stdout + undisturbed.stderr).toMatch(one.prints);
    const { code, stdout, stderr } = undisturbed;
    for (const change of Object.values(changes))
      expect(await runThrough(change)).toMatchObject({ code, stdout, stderr });
  });

  it('refuses to start from an incomplete file', async () => {
    const installed = install();
    const file = join(installed, 'dist/rabbitctl.chunks');
    for (const length of [readFileSync(file).length - 1, 100, 0]) {
      truncateSync(file, length);
      const run = await runTool(join(installed, 'bin/run.js'), ['--version']);
      expect(run).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(`${file} is incomplete`) });
    }
  });

  it('loads every command', async () => {
    const script = `require(process.argv[1]).loadProgram().builtConfig()
      .then(({ commands }) => Promise.all(commands.map((command) => command.load())))
      .then((loaded) => console.log(loaded.filter(({ prototype }) => prototype.run).length))`;
    const run = await ended(start(process.execPath, ['-e', script, join(built, 'bin/chunks.js')]));
    const files = readdirSync(join(built, 'src/commands'), { recursive: true, encoding: 'utf8' });
    const count = files.filter((file) => file.endsWith('.ts')).length;
    expect(run).toMatchObject({ code: 0, stderr: '', stdout: `${count}\n` });
  });

  function install(): string {
    const installed = join(temporaryDirectory(), 'rabbitctl');
    for (const path of ['bin', 'dist/rabbitctl.chunks'])
      cpSync(join(built, path), join(installed, path), { recursive: true });
    return installed;
  }
});

function temporaryDirectory(): string {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-chunks-'));
  onTestFinished(() => rmSync(place, { recursive: true, force: true }));
  return place;
}

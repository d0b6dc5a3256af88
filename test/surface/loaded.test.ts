import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { json, serve } from '../api/servers.ts';
import { builtTool } from '../cli/built-tool.ts';
import { recordedRun } from './recorded-run.ts';

// The modules inside a standalone executable cannot be observed.
const it = test.skipIf(process.env.RABBITCTL_BIN !== undefined);

let tool = '';
beforeAll(async () => {
  tool = await builtTool();
});

it('list_queues over HTTP loads no SSH, and less than a third of the program', async () => {
  const server = await serve(({ url }, response) =>
    json(response, url?.startsWith('/api/overview') ? {} : [{ name: 'q', vhost: '/', type: 'classic', messages: 3 }]),
  );
  const run = await recordedRun(tool, ['--url', `http://127.0.0.1:${server.port}`, 'list_queues', '--quiet']);
  expect(run).toMatchObject({ stdout: 'name\tmessages\nq\t3\n', stderr: '', code: 0 });
  expect(run.libraries).toEqual(['undici']);
  expect(run.bytes).toBeLessThan(1_750_000);
});

it('help loads no large library', async () => {
  const run = await recordedRun(tool, ['list_queues', '--help']);
  expect(run.code).toBe(0);
  expect(run.libraries).toEqual([]);
});

it('join_cluster over SSH loads ssh2', async () => {
  const server = await serve(() => {});
  await server.stop();
  // The user who runs the tests may have keys that need the system's ssh.
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-loaded-'));
  const none = ['IdentityFile', 'IdentityAgent', 'UserKnownHostsFile', 'GlobalKnownHostsFile'];
  writeFileSync(join(place, 'ssh'), none.map((option) => `${option} none\n`).join(''));
  const entry = `nodes = ["rabbit@b"]\nssh = { config_file = "${place}/ssh" }\n`;
  writeFileSync(join(place, 'config'), `default = "one"\n[clusters.one]\n${entry}`);
  const overSsh = ['-n', 'rabbit@b', '--ssh', `ops@127.0.0.1:${server.port}`];
  const run = await recordedRun(tool, ['--config', join(place, 'config'), ...overSsh, 'join_cluster', 'rabbit@a']);
  expect(run).toMatchObject({ stdout: '', code: 69 });
  expect(run.libraries).toContain('ssh2');
});

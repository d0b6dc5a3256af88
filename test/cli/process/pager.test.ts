import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isInteractiveShell } from '../../../src/cli/process/pager.ts';
import { quoteWords } from '../../../src/text/quote.ts';
import { json, serve } from '../../api/servers.ts';
import { programArgv } from '../../helpers/program.ts';
import { Watched } from '../../hosts/processes.ts';
import { builtTool } from '../built-tool.ts';
import { start } from '../run-tool.ts';

const folder = mkdtempSync(join(tmpdir(), 'rabbitctl-pager-'));
let tool = '';
beforeAll(async () => {
  tool = quoteWords(programArgv([], await builtTool()));
  writeFileSync(join(folder, 'script'), `${tool} help --all\ntrue\n`);
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Types a line into bash on a terminal. The pager marks its lines. */
function typed(line: string) {
  const env = { TERM: 'xterm', SHELL: '/bin/sh', NO_COLOR: '1', PAGER: 'sed s/^/paged:/' };
  const shell = new Watched(start('script', ['-qec', 'stty rows 24 cols 80; exec bash --norc', '/dev/null'], env));
  shell.child.stdin.write(`${line.replace('TOOL', tool).replace('SCRIPT', join(folder, 'script'))}; exit\n`);
  return shell.ended;
}

const serveQueues = (queues: readonly object[]) =>
  serve(({ url }, response) => json(response, url?.startsWith('/api/overview') ? {} : queues));

test('pages long help and every row of a long list', async () => {
  expect((await typed('TOOL help --all')).stdout).toContain('paged:  add_user');
  const queues = Array.from({ length: 600 }, (_, at) => ({ name: `q${at}`, vhost: '/', type: 'classic', messages: 0 }));
  const { port } = await serveQueues(queues);
  const { code, stdout } = await typed(`TOOL --url http://127.0.0.1:${port} --api-only list_queues`);
  expect([code, stdout.match(/paged:q\d+/g)?.length]).toEqual([0, 600]);
});

test.each([
  ['gets every part', 'sed s/^/paged:/', 20_000, 0],
  ['is closed early', 'sed -e s/^/paged:/ -e 5q', 2, 0],
  ['fails after reading, so that all rows are printed', 'grep -q no-such-row', 0, 20_000],
])('a table of many parts: the pager %s', async (_, pager, paged, direct) => {
  const queues = Array.from({ length: 20_000 }, (_, at) => ({ name: `q${at}`, vhost: '/', messages: at }));
  const { port } = await serveQueues(queues);
  const { code, stdout } = await typed(`PAGER='${pager}' TOOL --url http://127.0.0.1:${port} --api-only list_queues`);
  const count = (pattern: RegExp) => stdout.match(pattern)?.length ?? 0;
  expect([code, count(/paged:q\d+/g), count(/^q\d+/gm)]).toEqual([0, paged, direct]);
});

test.each([
  'TOOL help',
  'TOOL help --all --no-pager',
  'TOOL help --all | cat',
  'TOOL help --all < /dev/null',
  'TOOL help --all & wait',
  'exec TOOL help --all',
  'sh SCRIPT',
  'bash -m SCRIPT',
  'CI=true TOOL help --all',
  'RABBITCTL_PAGER=cat TOOL help --all',
  'PAGER=no-such-pager TOOL help --all',
])('%s prints directly', async (line) => {
  const { code, stdout } = await typed(line);
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining(' rolling-upgrade ') });
  expect(stdout).not.toContain('paged:');
});

test('distinguishes an interactive shell from other parent processes', () => {
  const shells = ['-bash', '/bin/zsh -il', 'fish', 'bash --init-file /x'];
  const others = ['bash -ic x', 'sh job', 'bash -s', 'sudo -i', 'ssh', 'tini', ''];
  expect([...shells, ...others].filter((line) => isInteractiveShell(line.split(' ')))).toEqual(shells);
});

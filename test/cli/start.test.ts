import { beforeAll, expect, it } from 'vitest';
import { programArgv } from '../helpers/program.ts';
import { broker } from './broker.ts';
import { builtTool } from './built-tool.ts';
import { ended, start } from './run-tool.ts';

let tool = '';
beforeAll(async () => {
  tool = await builtTool();
});

const fullDisk = { code: 74, stderr: expect.stringMatching(/^Error: .*the output.*\n( {2}.*\n)*$/) };

it.each([
  ['a result on a full disk', '"$@" list_users > /dev/full', fullDisk],
  ['help on a full disk', '"$@" list_users --help > /dev/full', fullDisk],
  ['an error on a full disk', '"$@" list_qeues 2> /dev/full', { code: 64 }],
  ['a reader that has gone', 'set -o pipefail; "$@" list_users | true', { code: 0, stderr: '' }],
  ['closed stdout', '"$@" list_users >&-', { code: 0, stderr: '' }],
  ['closed stdin and stderr', '"$@" list_users <&- 2>&-', { code: 0, stdout: expect.stringContaining('ann') }],
])('%s', async (_, line, expected) => {
  const { url } = await broker({ 'GET users': [{ name: 'ann', tags: [] }] });
  const program = programArgv(['--url', url, '--api-only'], tool);
  expect(await ended(start('bash', ['-c', line, 'bash', ...program]))).toMatchObject(expected);
});

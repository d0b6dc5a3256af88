import { expect, it } from 'vitest';
import { isDrained } from '../../../src/checks/facts/views.ts';
import { CheckFailed, Unavailable } from '../../../src/errors.ts';
import { administrator, fakeApi } from '../../commands/fakes.ts';

type Named = Parameters<typeof isDrained>[0];

const withoutTool = (name: string, nodes: unknown) => {
  const api = fakeApi({ ...administrator, 'GET nodes': nodes });
  return { name, node: { name, api, tool: async () => ({ code: 69, stdout: '', stderr: '' }) } } as unknown as Named;
};
const silent = (name: string) => withoutTool(name, new Unavailable('no answer'));

it('does not call a node revived if neither a peer nor its node tool can tell', async () => {
  await expect(isDrained(silent('rabbit@mq1'), [silent('rabbit@mq2')])).rejects.toBeInstanceOf(CheckFailed);
});

it('takes a node that a peer sees down for one that is starting', async () => {
  const peer = withoutTool('rabbit@mq2', [
    { name: 'rabbit@mq1', running: false },
    { name: 'rabbit@mq2', running: true },
  ]);
  expect(await isDrained(silent('rabbit@mq1'), [peer])).toBe(false);
});

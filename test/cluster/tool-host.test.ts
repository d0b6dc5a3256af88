import { expect, test, vi } from 'vitest';
import { callTool } from '../../src/cluster/tool-call.ts';
import { chooseToolHost } from '../../src/cluster/tool-host.ts';
import { isToolNotice } from '../../src/cluster/tool-notice.ts';
import { NotPermitted, TimedOut } from '../../src/errors.ts';
import type { Host } from '../../src/ssh/host.ts';
import { explainOpenSsh } from '../../src/ssh/openssh-cli.ts';

const host = (name: string, run: () => Promise<unknown> = async () => ({})) => ({ name, run }) as unknown as Host;
const refused = new NotPermitted('refused');
const changed = explainOpenSsh('mq2', 'REMOTE HOST IDENTIFICATION HAS CHANGED', false);
const revoked = explainOpenSsh('mq2', 'REVOKED HOST KEY', false);
const noSudo = new NotPermitted('sudo');

test.each<readonly [boolean, Error | undefined, boolean | Error, string | Error, number]>([
  [false, undefined, true, 'ssh', 0],
  [false, refused, true, 'here', 1],
  [false, refused, false, refused, 0],
  [false, changed, true, changed, 0],
  [false, revoked, true, revoked, 0],
  [true, undefined, true, 'here', 0],
  [true, undefined, false, 'ssh', 0],
  [true, undefined, noSudo, 'ssh', 0],
  [true, refused, false, 'here', 0],
  [true, refused, noSudo, refused, 0],
])('cookie first: %s, login: %s, ping: %s, gives %s', async (first, login, ping, expected, notices) => {
  const notes: string[] = [];
  const own = host('ssh', async () => login && Promise.reject(login));
  const local = { host: host('here'), first, note: (line: string) => void notes.push(line) };
  const choice = chooseToolHost(own, local, async () => (ping instanceof Error ? Promise.reject(ping) : ping));
  expect(
    await choice.then(
      ({ name }) => name,
      (error) => error,
    ),
  ).toBe(expected);
  expect(notes.filter(isToolNotice)).toHaveLength(notices);
});

test('callers share one probe, and each keeps its deadline', async () => {
  const run = vi.fn(() => new Promise(() => {}));
  const localTools = { host: host('here'), first: false, note: () => {} };
  const node = { name: 'rabbit@mq2', host: host('ssh', run), localTools, sudo: undefined };
  const call = (deadline: number) => callTool(node, 'rabbitmqctl', ['status'], { deadline }).catch((error) => error);
  expect(await Promise.all([call(10), call(20)])).toEqual([expect.any(TimedOut), expect.any(TimedOut)]);
  expect(run).toHaveBeenCalledOnce();
});

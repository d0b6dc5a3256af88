import { expect, it, vi } from 'vitest';
import { inPlaceSteps } from '../../src/operations/repair-node/steps.ts';
import type { NodeContext } from '../../src/runs/engine/node-turn.ts';
import { resetNode } from '../../src/runs/membership/join-steps.ts';

vi.mock('../../src/runs/membership/join-steps.ts', async (original) => ({
  ...(await original<typeof import('../../src/runs/membership/join-steps.ts')>()),
  resetNode: vi.fn(),
}));
vi.mock('../../src/ssh/sudo.ts', async (original) => ({
  ...(await original<typeof import('../../src/ssh/sudo.ts')>()),
  runAsRoot: async ({ files }: { files: string }) => ({ code: 0, stdout: files, stderr: '' }),
}));

const late = 'classic VHOST: /\tQUEUE: late\n';

it.each([
  [late, [], false],
  [late, ['data-loss'], true],
  ['', [], true],
])('with a stopped application, the files %j and the overrides %j, resets: %s', async (files, overrides, resets) => {
  vi.mocked(resetNode).mockClear();
  const node = { host: { files }, tool: async () => ({ code: 69, stdout: '', stderr: '' }) };
  const engine = {
    plan: { options: { overrides, repair: { cause: 'empty' } } },
    fromPeers: (member: unknown, ask: (peer: unknown) => unknown) => ask(member),
  };
  const context = { state: 'reset', member: { name: 'rabbit@mq3', node }, engine } as unknown as NodeContext;
  const reset = inPlaceSteps.find(({ state }) => state === 'reset')?.perform(context);
  if (!resets) await expect(reset).rejects.toMatchObject({ accept: { override: 'data-loss' } });
  else await reset;
  expect(resetNode).toHaveBeenCalledTimes(resets ? 1 : 0);
});

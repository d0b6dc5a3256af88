import { describe, expect, it } from 'vitest';
import { Gaps } from '../../../src/cli/printing/gaps.ts';
import { NotFound, NotPermitted, TimedOut, Unavailable } from '../../../src/errors.ts';
import { broker } from '../broker.ts';
import { run } from '../world.ts';

const hidden = new NotPermitted('shop is hidden', { hint: 'Grant access.' });
const unreachable = new Unavailable('mq3 is missing', { hint: 'Start it.' });

function attempt(reported: readonly (NotPermitted | Unavailable)[], end: (gaps: Gaps) => number = () => 0) {
  const gaps = new Gaps();
  return gaps.failAfter(async () => {
    for (const gap of reported) gaps.report(gap);
    return end(gaps);
  });
}

describe('the gaps of an answer', () => {
  it('are named once each, and what is unreachable sets the exit code', async () => {
    await expect(attempt([hidden, unreachable, hidden])).rejects.toMatchObject({
      exitCode: 69,
      message: 'mq3 is missing\nshop is hidden',
      hint: 'Start it.\nGrant access.',
    });
  });

  it('outrank "no such object", but no other failure', async () => {
    const failing = (error: Error) =>
      attempt([unreachable], () => {
        throw error;
      });
    await expect(failing(new NotFound('no queue q'))).rejects.toMatchObject({
      exitCode: 69,
      message: 'mq3 is missing\nno queue q',
    });
    await expect(failing(new TimedOut('too late'))).rejects.toMatchObject({ exitCode: 75 });
  });

  it('are closed by a node tool only if they were hidden', async () => {
    const byTool = (gaps: Gaps) => {
      gaps.forgetHidden();
      return 0;
    };
    expect(await attempt([hidden], byTool)).toBe(0);
    await expect(attempt([unreachable], byTool)).rejects.toMatchObject({ exitCode: 69 });
  });

  it('follow the rows, also as JSON', async () => {
    const node = await broker({
      'GET whoami': { name: 'app', tags: ['management'] },
      'GET channels': [{ name: 'own' }],
    });
    const list = (...more: string[]) => run(['--url', node.url, '--api-only', 'list_channels', 'name', ...more]);
    expect(await list('-s')).toMatchObject({
      code: 77,
      stdout: 'own\n',
      stderr: expect.stringMatching(/user "app" sees only its own channels\n.*the tag monitoring/),
    });
    const { code, stdout, stderr } = await list('-o', 'json');
    expect([code, JSON.parse(stdout), JSON.parse(stderr).code]).toEqual([77, [{ name: 'own' }], 77]);
  });
});

import { expect, it } from 'vitest';
import { NoTokenNow } from '../../../src/api/errors.ts';
import { NotPermitted, TimedOut, Unavailable } from '../../../src/errors.ts';
import { waitUntil } from '../../../src/runs/engine/wait-until.ts';
import { handClock } from '../../operations/parameter-store.ts';

function waiting(more: object = {}) {
  const reasons: string[] = [];
  const { signal } = new AbortController();
  const { clock } = handClock();
  return {
    reasons,
    clock,
    options: { clock, signal, timeout: 60, report: (reason: string) => reasons.push(reason), ...more },
  };
}

/** Returns the answers in order and repeats the last. An error is thrown. */
function answers(...list: readonly (true | string | Error)[]) {
  let asked = 0;
  return async (): Promise<true | string> => {
    const answer = list[Math.min(asked++, list.length - 1)] ?? true;
    if (answer instanceof Error) throw answer;
    return answer;
  };
}

it('polls until the condition holds, and reports why it waits', async () => {
  const { reasons, options } = waiting();
  await waitUntil(answers('2 to go', '1 to go', true), options);
  expect(reasons).toEqual(['2 to go', '1 to go']);
});

it('requires the given number of consecutive successes', async () => {
  const { reasons, options } = waiting({ times: 2 });
  await waitUntil(answers(true, 'not any more', true, true), options);
  expect(reasons).toEqual(['not any more']);
});

it('times out with the last reason', async () => {
  const { options, clock } = waiting();
  const begun = clock.now();
  await expect(waitUntil(answers('at first', 'and still'), options)).rejects.toThrow(
    new TimedOut('timed out after 60 s: and still'),
  );
  expect((clock.now() - begun) / 1000).toBeCloseTo(60, -1);
});

it.each([
  ['a node', new Unavailable('mq1 does not answer')],
  ['the server that gives tokens', new NoTokenNow('sso does not answer')],
])('keeps waiting while %s does not answer', async (_, error) => {
  const { reasons, options } = waiting();
  await waitUntil(answers(error, true), options);
  expect(reasons).toEqual([error.message]);
});

it.each([
  ['a login that is refused', new NotPermitted('no')],
  ['a defect', new TypeError('oops')],
])('does not wait for %s to go away', async (_, error) => {
  await expect(waitUntil(answers(error), waiting().options)).rejects.toBe(error);
});

it('lets the caller choose which errors to retry', async () => {
  const error = new Unavailable('down');
  await expect(waitUntil(answers(error), waiting({ helps: () => false }).options)).rejects.toBe(error);
});

it('stops when interrupted', async () => {
  const controller = new AbortController();
  controller.abort(new Error('Ctrl-C'));
  await expect(waitUntil(answers('never'), waiting({ signal: controller.signal }).options)).rejects.toThrow('Ctrl-C');
});

it('waits beyond the limit while the remaining work shrinks', async () => {
  const { options, clock } = waiting();
  const begun = clock.now();
  let left = 300;
  await waitUntil(async () => --left === 0 || { reason: `${left} to go`, left }, options);
  expect(clock.now() - begun).toBeGreaterThan(500_000);
});

it('does not take a number that rises and falls for progress', async () => {
  let polls = 0;
  await expect(waitUntil(async () => ({ reason: 'busy', left: ++polls % 2 }), waiting().options)).rejects.toThrow(
    'timed out after 60 s without progress: busy',
  );
  expect(polls).toBeLessThan(40);
});

it('measures each unit on its own', async () => {
  let left = 300;
  const first = [{ reason: 'closing', left: 1, unit: 'connections' }];
  await waitUntil(async () => first.pop() ?? (--left === 0 || { reason: 'moving', left }), waiting().options);
  expect(left).toBe(0);
});

it('counts the limit from the last progress that a poll has announced', async () => {
  const { options, clock } = waiting();
  const begun = clock.now();
  const ask = async (progressed: () => void) => {
    if (clock.now() - begun < 100_000) progressed();
    return 'copying';
  };
  await expect(waitUntil(ask, options)).rejects.toThrow(TimedOut);
  expect((clock.now() - begun) / 1000).toBeCloseTo(160, -1);
});

it('looks again after a poll that outlasted the limit', async () => {
  const { options, clock, reasons } = waiting();
  const next = answers('clients are still connected', true);
  await waitUntil(() => clock.sleep(90_000).then(next), options);
  expect(reasons).toEqual(['clients are still connected']);
});

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { throwIfNodeDown } from '../../../src/cli/fallback/node-tool-failover.ts';
import type { PassThroughResult, Sink } from '../../../src/format/result.ts';

const passed = (start: (sink: Sink) => Promise<number>): PassThroughResult => ({ kind: 'passed', start });

/** The output that a slow reader gets, in order. */
async function seen(tool: PassThroughResult): Promise<{ readonly code: number; readonly text: string }> {
  let text = '';
  let taking: Promise<void> = Promise.resolve();
  const sink: Sink = (_stream, chunk) => {
    taking = taking.then(async () => {
      await sleep(5);
      text += chunk;
    });
    return taking;
  };
  return { code: await throwIfNodeDown(tool, 'rabbit@mq1', true).start(sink), text };
}

it('writes buffered output in order, before later output', async () => {
  const tool = passed(async (sink) => {
    await sink('stderr', Buffer.from('one '));
    await sink('stderr', Buffer.from('two '));
    const pending = [sink('stdout', Buffer.from('a row\n')), sink('stderr', Buffer.from('three '))];
    await Promise.all(pending);
    return 0;
  });
  expect(await seen(tool)).toEqual({ code: 0, text: 'one two a row\nthree ' });
});

it('streams output longer than a banner at once, and passes on a later failure', async () => {
  const tool = passed(async (sink) => {
    await sink('stdout', Buffer.from('Listing users ...\nuser\ttags\n'));
    await sink('stderr', Buffer.from('Error: unable to perform an operation on node\n'));
    return 69;
  });
  expect(await seen(tool)).toMatchObject({ code: 69, text: expect.stringContaining('unable to perform') });
});

import { describe, expect, it } from 'vitest';
import deleteQueue from '../../src/commands/delete_queue.ts';
import purgeQueue from '../../src/commands/purge_queue.ts';
import { DataError, NotOverHttp, NotPermitted, TimedOut } from '../../src/errors.ts';
import { requests, runCommand, type Seen } from './fakes.ts';

const locked = new DataError("RESOURCE_LOCKED - cannot obtain exclusive access to locked queue 'q' in vhost '/'");
const administrator = { name: 'ops', tags: ['administrator'] };
const erase = (answers: Readonly<Record<string, unknown>>, apiOnly = false) =>
  runCommand(deleteQueue, {
    args: { queue_name: 'q' },
    flags: { 'if-empty': false, 'if-unused': false, force: false },
    apiOnly,
    answers,
  });

describe('delete_queue', () => {
  it('deletes an exclusive queue of another connection with the node tool', async () => {
    const { error } = await erase({
      'GET queues/%2F/q': { type: 'classic', messages_ready: 0 },
      'DELETE queues/%2F/q': locked,
      'GET whoami': administrator,
    });
    expect(error).toBeInstanceOf(NotOverHttp);
  });

  it('deletes a quorum queue with --api-only, and says that the number may be old', async () => {
    const answers = {
      'GET queues/%2F/q': { type: 'quorum', messages_ready: 0 },
      'GET queues/%2F': [{ name: 'q', messages_ready: 3 }],
      'DELETE queues/%2F/q': undefined,
    };
    const { result, notes } = await erase(answers, true);
    expect(result).toEqual({ kind: 'value', value: 'Queue was successfully deleted with 3 ready messages' });
    expect(notes).toEqual([expect.stringContaining('a few seconds old')]);
  });

  it('reads the message count from the list if the queue’s own response lacks it', async () => {
    const { result } = await erase({
      'GET queues/%2F/q': { type: 'classic' },
      'GET queues/%2F': [
        { name: 'p', messages_ready: 1 },
        { name: 'q', messages_ready: 2 },
      ],
      'DELETE queues/%2F/q': undefined,
    });
    expect(result).toEqual({ kind: 'value', value: 'Queue was successfully deleted with 2 ready messages' });
  });
});

it('delete_queue: uses the node tool for a name with a line break, which the server would misread', async () => {
  const { error, seen } = await runCommand(deleteQueue, { args: { queue_name: 'orders\n' }, flags: {} });
  expect([error, requests(seen)]).toEqual([expect.any(NotOverHttp), []]);
});

it('delete_queue: deletes the queue even if the list request fails', async () => {
  const { result } = await erase({
    'GET queues/%2F/q': ({ query }: Seen) =>
      query?.disable_stats === undefined ? { name: 'q', messages_ready: 4 } : { type: 'classic' },
    'GET queues/%2F': new TimedOut('no answer'),
    'DELETE queues/%2F/q': undefined,
  });
  expect(result).toMatchObject({ value: expect.stringContaining('4 ready messages') });
});

describe('purge_queue', () => {
  it.each([locked, new NotPermitted('Access refused.')])(
    'uses the node tool, which needs no permissions: %s',
    async (refusal) => {
      const { error } = await runCommand(purgeQueue, {
        args: { queue: 'q' },
        answers: { 'DELETE queues/%2F/q/contents': refusal, 'GET whoami': administrator },
      });
      expect(error).toBeInstanceOf(NotOverHttp);
    },
  );

  it('does not fall back to the node tool unless the user is an administrator', async () => {
    const refusal = new NotPermitted('Access refused.');
    const whoami = { name: 'app', tags: ['management'] };
    const answers = { 'DELETE queues/%2F/q/contents': refusal, 'GET whoami': whoami };
    expect((await runCommand(purgeQueue, { args: { queue: 'q' }, answers })).error).toBe(refusal);
  });
});

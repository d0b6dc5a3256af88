import { expect, test } from 'vitest';
import { countForSearch, describeShortRead } from '../../src/amqp/search.ts';
import { fakeApi } from '../commands/fakes.ts';

const counts = (messages: number, held: number) => ({
  messages,
  messages_ready: messages - held,
  messages_unacknowledged: held,
});

/** The queue has 3 ready messages. HTTP gives these answers in turn. */
async function taken(type: 'classic' | 'quorum', ...answers: readonly object[]) {
  let turn = -1;
  const session = {
    async count() {
      turn++;
      return { ready: 3, consumers: 0 };
    },
  };
  const cluster = {
    get api() {
      return fakeApi({ 'GET queues/%2F': [{ name: 'q', ...answers[turn] }] });
    },
  };
  return { ...(await countForSearch(session as never, cluster as never, '/', { name: 'q', type })), turn };
}

test('a search lacks what another connection holds, and missing counts prove nothing', async () => {
  expect(await taken('classic', counts(3, 0))).toEqual({ ready: 3, turn: 0 });
  expect((await taken('classic', counts(4, 1))).taken).toContain('lacks 1 message');
  expect((await taken('classic', {})).taken).toContain('does not report');
});

test('the late counts of a quorum queue are asked for again', async () => {
  expect(await taken('quorum', counts(4, 0), counts(3, 0))).toEqual({ ready: 3, turn: 1 });
});

test('a search that gets fewer messages than it counted says so', () => {
  expect(describeShortRead('q', 2, 3)).toContain('only 2 of 3 messages');
  expect(describeShortRead('q', 3, 3)).toBeUndefined();
});

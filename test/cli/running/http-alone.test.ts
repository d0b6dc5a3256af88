import { expect, test, vi } from 'vitest';
import { answerOverHttpAlone } from '../../../src/cli/running/http-alone.ts';
import { NotOverHttp, NotPermitted, Unavailable } from '../../../src/errors.ts';

vi.mock('../../../src/cli/connecting/invocation.ts', () => ({ instanceWith: () => ({}) }));

const failure = new Unavailable('needs the node tool', { cause: new NotPermitted('refused the login') });

test.each([
  [false, 'a part'],
  [true, failure],
])('a partial answer comes only with its notes (hidden: %s)', async (hidesNotes, expected) => {
  const invocation = { command: { partialAnswer: 'always' }, terminal: { hidesNotes, note: () => {} } };
  const fallback = { httpError: new NotOverHttp('a gap'), failure };
  const answer = answerOverHttpAlone({ context: {} } as never, invocation as never, fallback, async () => 'a part');
  expect(await answer.catch((error) => error)).toBe(expected);
});

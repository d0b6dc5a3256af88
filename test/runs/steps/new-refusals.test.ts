import { expect, it } from 'vitest';
import type { Refusal } from '../../../src/checks/applications/refusal.ts';
import type { ApplicationNotes } from '../../../src/runs/steps/application-notes.ts';
import { isRepeated, withoutLockOuts } from '../../../src/runs/steps/new-refusals.ts';

const notes = { lockOuts: [{ vhost: 'shop', until: 10_000 }, { vhost: 'closed' }] } as unknown as ApplicationNotes;

it.each([
  ['403', 'shop', [8000, 9000], false],
  ['403', 'shop', [11_000, 12_000], true],
  ['403', 'other', [8000, 9000], true],
  ['403', 'closed', [11_000, 12_000], false],
  ['406', 'shop', [8000, 9000], true],
  ['406', 'shop', [11_000], false],
])('after a lock-out, error %s in %s at %j pauses: %s', (code, vhost, times, pauses) => {
  const refusal: Refusal = { key: '', user: 'app', cause: '', mayPass: false, code, vhost, times };
  expect(isRepeated(withoutLockOuts(refusal, notes), 0, 9000)).toBe(pauses);
});

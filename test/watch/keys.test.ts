import { expect, test } from 'vitest';
import { applyKey, initialView, splitKeys, type View } from '../../src/watch/screen-state.ts';

const reach = { furthest: { queues: 30, nodes: 0, events: 3 }, page: 10 };
const after = (keys: string, view: View = initialView): View =>
  splitKeys(keys).reduce<View>((seen, key) => {
    const effect = applyKey(key, seen, reach);
    return typeof effect === 'string' ? seen : effect;
  }, view);

test('splits keys that arrive in one chunk', () => {
  expect(splitKeys('q\x1b[A\x1bOB\x1b[5~é\x1b[1;5C?')).toEqual([
    'q',
    '\x1b[A',
    '\x1bOB',
    '\x1b[5~',
    'é',
    '\x1b[1;5C',
    '?',
  ]);
});

test('arrows and pages stay in the list', () => {
  expect(after('\x1b[B\x1b[B').scroll.queues).toBe(2);
  expect(after('\x1b[6~\x1b[6~\x1b[6~\x1b[6~').scroll.queues).toBe(30);
  expect(after('\x1b[F\x1b[A').scroll.queues).toBe(29);
  expect(after('\x1b[F\x1b[H').scroll.queues).toBe(0);
  expect(after('\x1b[A').scroll.queues).toBe(0);
});

test('Tab cycles forwards and Shift-Tab backwards', () => {
  expect(after('\t').focus).toBe('nodes');
  expect(after('\t\t\x1b[B').scroll).toEqual({ queues: 0, nodes: 0, events: 1 });
  expect(after('\t\t\t').focus).toBe('queues');
  expect(after('\x1b[Z').focus).toBe('events');
});

test('any key closes the help and does nothing else', () => {
  expect(after('?').help).toBe(true);
  expect(after('?\t')).toEqual(initialView);
});

test('maps keys to actions', () => {
  const wish = (key: string) => applyKey(key, initialView, reach);
  expect(['q', '\x03', '\x0c', 's', '\x1b[C', '\x1b[D'].map(wish)).toEqual([
    'quit',
    'interrupt',
    'redraw',
    'sort',
    'sort',
    'sort-back',
  ]);
  expect(after(' ').paused).toBe(true);
  expect(after('\x00x')).toEqual(initialView);
});

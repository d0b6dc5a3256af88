import * as fc from 'fast-check';
import { afterEach, expect, test } from 'vitest';
import { folded, foldFor, paragraph, printedWidth } from '../../src/format/prose.ts';
import { commandHere, commandOnMachine, commandToType } from '../../src/text/advice.ts';
import { between, listOf, seeded } from '../helpers/properties.ts';

afterEach(() => foldFor({}));

test('folded text fits the terminal and keeps its words', async () => {
  const choices = ['a', 'memory,', '注文キュー', '\x1b[31mcritical\x1b[39m', 'rabbit@mq1:'];
  const property = fc.property(between(20, 200), listOf(choices, 120, 120), (columns, words) => {
    foldFor({ columns });
    for (const text of [folded(`    ${words.join(' ')}`), paragraph(words.join(' '))]) {
      const widest = Math.max(...text.split('\n').map(printedWidth));
      expect(widest).toBeLessThanOrEqual(columns);
      expect(widest).toBeGreaterThan(columns - 13);
      expect(text.trim().split(/\s+/)).toEqual(words);
    }
  });
  await fc.assert(property, seeded(60));
});

test('in a pipe, lines stay whole', () => {
  expect(folded('word '.repeat(50))).toBe('word '.repeat(50));
});

test.each([
  commandToType('delete_queue', ['two  spaces'], { vhost: 'shop', 'if-empty': true }),
  commandOnMachine('rabbit@mq1', ['systemctl', 'status', 'rabbitmq-server']),
  commandOnMachine('mq1', ['apt-get', 'install', 'rabbitmq-server']),
  commandHere(['kubectl', 'describe', 'pod', 'mq-0']),
])('never breaks %s', (command) => {
  expect(folded(`  Try this: ${command}`, { columns: 20 })).toBe(`  Try this:\n    ${command}`);
});

test('folds a sentence that only begins like a command', () => {
  expect(folded('rabbitctl will connect to it again', { columns: 22 })).toBe('rabbitctl will connect\n  to it again');
});

import { expect, test } from 'vitest';
import { AmqpTable, Tuple } from '../../src/format/erlang/term.ts';
import { type Result, value } from '../../src/format/result.ts';
import { awkward, list, textOf } from './printing.ts';

test('every field in quotes, lines ended by LF', async () => {
  const arguments_ = new AmqpTable({ 'x-queue-type': 'quorum' });
  expect(
    await textOf(
      list(
        ['name', 'arguments'],
        [
          ['q1', arguments_],
          ['q2', new AmqpTable({})],
        ],
      ),
      'csv',
    ),
  ).toBe('"name","arguments"\n"q1","[{""x-queue-type"",""quorum""}]"\n"q2","[]"\n');
});

test('an empty list: nothing when streamed, else an empty header and an empty record', async () => {
  expect(await textOf(list(['name'], []), 'csv')).toBe('');
  expect(await textOf(list(['name'], [], false), 'csv')).toBe('\r\n\r\n\n');
});

test('a single value ends its lines with CRLF, and the printer adds its own line end', async () => {
  expect(await textOf(value({ a: 1, b: new Tuple(127, 0, 0, 1) }), 'csv')).toBe('"a","b"\r\n"1","127.0.0.1"\r\n\n');
  expect(await textOf(value('x'), 'csv')).toBe('"x"\r\n\n');
});

test('the header stays when silent', async () => {
  expect(await textOf(list(['n'], [[1]]), 'csv', { silent: true, tableHeaders: false })).toBe('"n"\n"1"\n');
});

test.each(Object.entries(awkward))('%s is quoted and otherwise unchanged', async (_, text) => {
  const printed = await textOf(list(['n'], [[text]]), 'csv');
  expect(printed).toBe(`"n"\n"${text.replaceAll('"', '""')}"\n`);
});

const guarded = { guardsFormulas: true };

test('a name that begins like a formula stays text, and a number stays a number', async () => {
  const rows = list(['n'], [['=1+1'], ['a;@b'], ['"＝x'], ['-2+3'], [-1], ['a","=b']]);
  expect(await textOf(rows, 'csv', guarded)).toBe(`"n"\n"'=1+1"\n"a;'@b"\n"'""＝x"\n"'-2+3"\n"-1"\n"a"",""=b"\n`);
});

test("the same holds for a node tool's output, in any chunks and on several nodes", async () => {
  const tool: Result = {
    kind: 'passed',
    async start(sink) {
      for (const byte of Buffer.from('"é\n","=é"\n"+x"')) await sink('stdout', Buffer.of(byte));
      return 0;
    },
  };
  expect(await textOf(tool, 'csv', guarded)).toBe(`"é\n","'=é"\n"'+x"`);
  const results = new Map([['rabbit@a', () => tool]]);
  expect(await textOf({ kind: 'perNode', results, parallel: 1 }, 'csv', guarded)).toContain(`rabbit@a: "'+x"`);
});

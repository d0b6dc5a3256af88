import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parse as parseYaml } from 'yaml';
import { parseJson } from '../../src/api/json.ts';
import { printErlang } from '../../src/format/erlang/print.ts';
import { AmqpTable } from '../../src/format/erlang/term.ts';
import { visibleLines } from '../../src/format/visible.ts';
import { type Data, type DataObject, toData } from '../../src/output/shapes/terms.ts';
import { parseOutput, pidNamer } from '../../src/output/tool-output.ts';
import { type OutputFormat, openWriter } from '../../src/output/writers.ts';
import { seeded } from '../helpers/properties.ts';

const words = [
  '',
  'no',
  '1',
  '1:30',
  'null',
  'undefined',
  '__proto__',
  'é 🐇',
  'a\nb',
  '\x1b[1m',
  '\u202e',
  '\x85',
  '"\\',
  '- #',
  '=',
];

function anyData(depth: number): fc.Arbitrary<Data> {
  const leaf = fc.constantFrom<Data>(...words, null, true, 104, -1.5);
  if (depth === 0) return leaf;
  return fc.oneof({ arbitrary: leaf, weight: 2 }, anyObject(depth - 1), fc.array(anyData(depth - 1), { maxLength: 3 }));
}

const anyObject = (depth: number): fc.Arbitrary<DataObject> =>
  fc
    .array(fc.tuple(fc.constantFrom(...words), anyData(depth)), { maxLength: 4 })
    .map((entries) => Object.fromEntries(entries));

const samples = (await fc.sample(anyObject(3), seeded(150))).map((sample, index) => ({ index, ...sample }));

async function written(format: OutputFormat, items: readonly Data[], asList = true): Promise<string> {
  const writer = await openWriter(format, asList, true);
  return items.map((item) => writer.add([item])).join('') + writer.end();
}

it('reads arguments unchanged from a node tool that also logs', () => {
  for (const sample of samples) {
    const notes: string[] = [];
    const stdout = `[warning] slow\n${printErlang(new AmqpTable(sample), { otp: 27 })}\n`;
    expect(toData(parseOutput(stdout, 'erlang', (line) => notes.push(line)))).toEqual(sample);
    expect(notes).toEqual(['[warning] slow']);
  }
});

it('finds the JSON list of a tool between log lines', () => {
  expect(parseOutput('[info] a\n[\n{"a":1}\n,{"a":2}\n]\nlast words\n', 'json', () => {})).toEqual([
    { a: 1 },
    { a: 2 },
  ]);
});

it.each([
  ['json', JSON.parse],
  ['yaml', (text: string) => parseYaml(text)],
  ['yaml', (text: string) => parseYaml(text, { version: '1.1' })],
] as const)('%s gives back the same data', async (format, parse) => {
  expect(parse(await written(format, samples))).toEqual(samples);
  expect(parse(await written(format, [{ samples }], false))).toEqual({ samples });
  expect(parse(await written(format, []))).toEqual([]);
});

it.each(['json', 'ndjson', 'yaml', 'markdown', 'wide'] as const)(
  '%s is safe for a terminal and keeps large integers',
  async (format) => {
    const text = await written(format, [...samples, { index: parseJson('9007199254740993') as bigint }]);
    expect(visibleLines(text)).toBe(text);
    expect(text).toContain('9007199254740993');
  },
);

it('tables align numbers, and Markdown escapes its own syntax', async () => {
  const rows = [
    { name: 'a|<b>', in_use: 10 },
    { name: '.*', in_use: null },
  ];
  expect(await written('wide', rows)).toBe('name   in_use\na|<b>      10\n.*          -\n');
  expect(await written('markdown', rows)).toBe(
    '| name     | in_use |\n| -------- | -----: |\n| a\\|\\<b\\> |     10 |\n| .\\*      |      - |\n',
  );
});

it('names the node of a pid only if the table leaves no doubt', () => {
  const pids = ['<7.5.0>', '<8.5.0>', '<8.6.0>'];
  const named = ['<r@a.example.1.5.0>', '<r@b.2.5.0>', '<r@b.2.6.0>'];
  expect(pids.map(pidNamer(pids, named.join('\n')))).toEqual(named);
  expect(pidNamer(pids.slice(0, 2), named.slice(0, 2).join('\n'))('<7.5.0>')).toBeUndefined();
  expect(pidNamer(pids, '')('<7.5.0>')).toBeUndefined();
});

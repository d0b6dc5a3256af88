import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { changedJsonHint, unescapedWords, windowsLine } from '../../src/system/windows-words.ts';
import { commandToWrite } from '../../src/text/advice.ts';
import { lacks } from '../helpers/programs.mjs';
import { seeded } from '../helpers/properties.ts';
import { titled } from '../helpers/skipping.ts';

/** Has no `*`, which PowerShell expands on Linux only. */
const awkward = [
  ...['%OS%', '$HOME', 'a&b', '^a$', 'say "hi"', "it's", 'a`n', '!x!', 'a|b>c<d', '“a”', '', '--', '-a.b', 'a,b', '@a'],
  ...[
    '#a',
    'a;b',
    '(a)',
    '{a}',
    '1kb',
    '4.10',
    '0x10',
    'Köln',
    'a\nb',
    'C:\\x64\\ops user\\',
    '--vhost=-a',

    '--%',
  ],
];

test('quotes only what a shell would change', () => {
  expect(windowsLine(['rabbitctl', '--config', 'C:\\Users\\ops user\\a.toml', '-n', 'rabbit@mq1', 'stop_app'])).toBe(
    'rabbitctl --config "C:\\Users\\ops user\\a.toml" -n rabbit@mq1 stop_app',
  );
  expect(windowsLine(['rabbitctl', 'delete_queue', 'a&$b c'])).toBe(
    'rabbitctl --escaped delete_queue "a\\x26\\x24b c"',
  );
});

test('names the shell if another program gets a word that has no common spelling', () => {
  expect(windowsLine(['ssh-add', 'C:\\a&b'])).toBe('ssh-add "C:\\a&b"');
  expect(windowsLine(['ssh-add', "C:\\$it's"])).toBe("in PowerShell: ssh-add 'C:\\$it''s'");
});

test('any words come back from a line that has no character which a shell reads inside quotes', async () => {
  const word = fc
    .array(fc.constantFrom(...awkward, '\\', 'x', '41', ' '), { maxLength: 4 })
    .map((parts) => parts.join(''));
  const property = fc.property(fc.array(word), (words) => {
    const line = windowsLine(['rabbitctl', 'delete_queue', ...words]);
    expect(line).not.toMatch(/[%$`!&|<>^“”\n]|\\"|""/);
    const read = [...line.matchAll(/"([^"]*)"|\S+/g)].map(([bare, quoted]) => quoted ?? bare);
    expect(unescapedWords(read.slice(1))).toEqual(['delete_queue', ...words]);
  });
  await fc.assert(property, seeded(300));
});

test.skipIf(lacks('pwsh'))(
  titled('PowerShell passes the words on, and writes a setting', lacks('pwsh')),
  () => {
    const place = mkdtempSync(join(tmpdir(), 'rabbitctl-pwsh-'));
    writeFileSync(join(place, 'print.js'), 'console.log(JSON.stringify(process.argv.slice(2)))');
    const lists = [awkward, ...awkward.map((word) => ['delete_queue', word])];
    const writes = [false, true].map((appends) => commandToWrite("it's a.conf", 'a.b = 1', appends, true));
    const script = [
      // This is what npm's rabbitctl.ps1 does. Legacy is how Windows PowerShell 5 passes arguments.
      `function rabbitctl { & '${process.execPath}' print.js $args }`,
      'function powershell { pwsh -NoProfile $args }',
      ...['Standard', 'Legacy'].flatMap((passing) => [
        `$PSNativeCommandArgumentPassing = '${passing}'`,
        ...lists.map((words) => windowsLine(['rabbitctl', ...words])),
      ]),
      ...writes,
    ];
    try {
      writeFileSync(
        join(place, 'lines.ps1'),
        `[Console]::OutputEncoding = [Text.UTF8Encoding]::new()\n${script.join('\n')}`,
      );
      const printed = execFileSync('pwsh', ['-NoProfile', '-File', 'lines.ps1'], { cwd: place, encoding: 'utf8' });
      const received = printed.trim().split('\n');
      expect(received.map((line) => unescapedWords(JSON.parse(line)))).toEqual([...lists, ...lists]);
      expect(readFileSync(join(place, "it's a.conf"), 'utf8')).toMatch(/^(a\.b = 1\r?\n){2}$/);
    } finally {
      rmSync(place, { recursive: true });
    }
  },
  300_000,
);

test.each(["'{a:1}'", '{max-length:10}', "'{a:", '--arguments={a:1}', '[check,node]', '{\\', "'[a]'"])(
  '%s looks like changed JSON',
  (word) => expect(changedJsonHint(['set_policy', word])).toContain('cmd.exe'),
);

test.each(['{"a":1}', '{}', '{node}', '[a-z]', '["a","b"]'])('%s does not', (word) =>
  expect(changedJsonHint([word])).toBeUndefined(),
);

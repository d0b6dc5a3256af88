import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkNames } from '../../src/checks/finding.ts';
import { defaultText, thresholdNames } from '../../src/config/health-thresholds.ts';
import { exitCodeOf } from '../../src/health/run-health.ts';
import { root } from '../surface/source-imports.ts';

/** The cells of each table row in the guide and its reference page, up to the part about doctor. */
const rows = ['docs/health.md', 'docs/health-reference.md']
  .flatMap((page) => readFileSync(join(root, page), 'utf8').split('## Checks of doctor')[0]?.split('\n') ?? [])
  .filter((line) => line.startsWith('| '))
  .map((line) => line.split('|').map((cell) => cell.trim()));

it('every check is described, and no other', () => {
  const described = rows.flatMap(([, name = '', level = '']) =>
    /warning|critical|by threshold/.test(level) ? [name] : [],
  );
  expect(described.filter((name) => name.startsWith('`'))).toEqual(checkNames.map((name) => `\`${name}\``));
});

it.each(thresholdNames)('the threshold %s is described, with its default', (name) => {
  const row = rows.find((cells) => cells[1] === `\`--${name}\``);
  expect(row?.[3]).toBe(defaultText(name));
});

it('the documented exit codes match the levels', () => {
  const documented = rows
    .filter(([, , code = '']) => /^\d$/.test(code))
    .map(([, level, code]) => [level, Number(code)]);
  expect(documented).toEqual(Object.entries(exitCodeOf));
});

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseConfig } from '../../src/config/config-parser.ts';
import { root } from './source-imports.ts';

const page = ['configuration.md', 'connection-reference.md']
  .map((name) => readFileSync(join(root, 'docs', name), 'utf8'))
  .join('\n');

it.each(['defaults', 'clusters.a', 'defaults.api', 'defaults.ssh', 'defaults.api.oauth'])(
  'the manual names every key of %s',
  async (section) => {
    const refusal = await parseConfig(`[${section}]\nnonsense = 1\n`, 'config.toml').catch((error: unknown) => error);
    const known = /Known: (.*)\.$/.exec((refusal as { hint?: string }).hint ?? '')?.[1]?.split(', ') ?? [];
    expect(known.length).toBeGreaterThan(3);
    expect(known.filter((key) => !new RegExp(`\\b${key}\\b`).test(page))).toEqual([]);
  },
);

it('the manual names every variable that is a setting', () => {
  const sources = ['flags-and-env', 'choose-target', 'config-file'].map((name) =>
    readFileSync(join(root, `src/config/${name}.ts`), 'utf8'),
  );
  const names = new Set(sources.join().match(/RABBIT(?:CTL|MQ)_[A-Z_]*[A-Z]/g));
  expect(names.size).toBeGreaterThan(10);
  expect([...names].filter((name) => !page.includes(name))).toEqual([]);
});

// Demands a sentence for each new item where the type checker cannot.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runChecks } from '../../../src/checks/preflight/run-checks.ts';
import { parseConfig } from '../../../src/config/config-parser.ts';
import { configKeys } from '../../../src/config/file-keys.ts';
import { thresholdNames } from '../../../src/config/health-thresholds.ts';
import { alertVariables, variables } from '../../../src/config/variables.ts';
import { outputSchema } from '../../../src/output/catalogue.ts';
import { describeSchema, type Schema, schemasIn } from '../../../src/output/describe-schema.ts';
import { keyMeanings } from '../../../src/output/key-meanings.ts';
import { isAtLeast } from '../../../src/versions/capabilities.ts';
import { refusalRules } from '../../../src/versions/refusals/refusals.ts';
import { commands } from '../snapshot.ts';
import { root, sourceFiles } from '../source-imports.ts';
import { plainKeys } from './plain-keys.ts';

const sourcesExcept = (table: string) =>
  sourceFiles()
    .filter((file) => !file.endsWith(table))
    .map((file) => readFileSync(join(root, file), 'utf8'))
    .join('\n');

it('every check with a sentence still exists', () => {
  const sources = sourcesExcept('run-checks.ts');
  const names = Object.values(runChecks).flatMap(Object.keys);
  expect(names.filter((name) => !sources.includes(`'${name}'`))).toEqual([]);
});

it.each([
  ['', configKeys.top],
  ['[defaults]', configKeys.shared],
  ['[clusters.a]', { ...configKeys.shared, ...configKeys.cluster }],
  ['[defaults.api]', configKeys.api],
  ['[defaults.api.oauth]', configKeys.oauth],
  ['[defaults.ssh]', configKeys.ssh],
  ['[defaults.health]', configKeys.health],
])('the keys that the config file accepts in the table %j have a sentence', async (heading, described) => {
  const refusal = await parseConfig(`${heading}\nnonsense = 1\n`, 'config.toml').catch((error: unknown) => error);
  const known = /Known: (.*)\.$/.exec((refusal as { hint?: string }).hint ?? '')?.[1]?.split(', ') ?? [];
  const keys = known.filter((key) => !thresholdNames.some((name) => name === key.replaceAll('_', '-')));
  expect(keys.toSorted()).toEqual(Object.keys(described).toSorted());
});

it('every variable of rabbitctl has a sentence, unless only rabbitctl sets it', () => {
  const internal = /_(ASKS|BUILD|DISABLE_THEME|LINE|NO_ROOT|PATIENT|PROGRAM|SCRIPTS)$/;
  const named = new Set(sourcesExcept('config/variables.ts').match(/RABBITCTL_[A-Z_]*[A-Z]/g));
  const described = Object.keys({ ...variables, ...alertVariables }).filter((name) => name.startsWith('RABBITCTL_'));
  expect([...named].filter((name) => !internal.test(name)).toSorted()).toEqual(described.toSorted());
});

it('every refusal that begins with 4.x has a sentence', () => {
  const undescribed = Object.entries(refusalRules).filter(
    ([, { since = [], change }]) => change === undefined && [since].flat().some((first) => isAtLeast(first, '4.0.0')),
  );
  expect(undescribed.map(([name]) => name)).toEqual([]);
});

/** The commands that a node tool has too answer with RabbitMQ's own keys. */
const keys = commands
  .map(({ definition }) => definition)
  .filter(({ takesOutput, tool, id }) => takesOutput && (tool === undefined || id === 'import_definitions'))
  .flatMap((command) => (['nodes', 'line'] as const).map((part) => describeSchema(outputSchema(command, part))))
  .flatMap((schema) => {
    const all = [...schemasIn(schema as Schema)];
    // The options of a plan are named after those of its command.
    const options = new Set(all.flatMap(({ properties }) => [...schemasIn(properties?.options ?? {})]));
    return all.flatMap((one) => (options.has(one) ? [] : Object.entries(one.properties ?? {})));
  });

it('every JSON key has a sentence in key-meanings.ts, or a plain name', () => {
  const described = new Set(keys.flatMap(([name, { description }]) => (description === undefined ? [] : name)));
  const others = new Set(keys.flatMap(([name]) => (described.has(name) ? [] : name)));
  expect([...others].toSorted()).toEqual(plainKeys);
});

it('every group of sentences describes an object of some answer', () => {
  const used = new Set(keys.map(([, { description }]) => description));
  const unused = Object.entries(keyMeanings).filter(([, group]) => Object.values(group).some((one) => !used.has(one)));
  expect(unused.map(([title]) => title)).toEqual([]);
});

import { definitionChanges } from '../../../src/checks/topology/changed-definitions.ts';
import { clientChanges } from '../../../src/checks/upgrade/clients.ts';
import { compareVersions, firstVersionWith } from '../../../src/versions/capabilities.ts';
import { fileRules, schemaRules } from '../../../src/versions/config-keys.ts';
import { configDefaults, configRules, mqttPacketLimit, pluginChanges } from '../../../src/versions/config-rules.ts';
import { refusalRules } from '../../../src/versions/refusals/refusals.ts';
import {
  caveats,
  hops,
  minimumPatch,
  newestPatch,
  newestTestedSeries,
  type VersionSpan,
} from '../../../src/versions/upgrade-path.ts';
import { deniedSince, erlangMinimums, erlangRows, requiredFrom } from '../../../src/versions/version-requirements.ts';
import { code, codes, page, sentence, table } from './markdown.ts';

/** docs/reference/versions.md: what the checks of an upgrade know about RabbitMQ's releases. */
export const versionsPage = (): string =>
  page(
    'Version rules',
    `the tables in ${code('src/versions/')}`,
    `\`check-upgrade\` and the plan of an [upgrade](../upgrade.md) judge a cluster by these rules. They report only what changes between the running version and the target, and know no third-party plugin that is not named here. The newest series on which rabbitctl was tested is ${newestTestedSeries}.`,
    '## Upgrade paths',
    'RabbitMQ supports these rolling upgrades, and `rolling-upgrade --via` chains them. A cluster of 3.13 with Khepri cannot be upgraded to 4.x.',
    table(
      ['series', 'can be upgraded to', 'only from', 'newest known patch'],
      Object.entries(hops).map(([series, targets]) => [
        series,
        targets.join(', '),
        minimumPatch[series] ?? '',
        newestPatch[series] ?? '',
      ]),
    ),
    '## Erlang',
    'An upper limit such as 27 includes every 27.x.',
    table(
      ['RabbitMQ', 'supported Erlang', 'does not start below'],
      erlangRows.map(([first, last, from, to]) => [
        range(first, last.replace(/\.99$/, '.x')),
        range(from, to),
        minimumsOf(first, last),
      ]),
    ),
    '## Required feature flags',
    table(
      ['an upgrade to or past', 'needs these flags first'],
      Object.entries(requiredFrom).map(([series, flags]) => [series, codes(flags)]),
    ),
    '## Deprecated features',
    'To keep a denied feature, set `deprecated_features.permit.NAME = true` on every node.',
    table(
      ['feature', 'from', 'what happens'],
      Object.entries(deniedSince).map(([name, { since, gone, debianPermitsSince }]) => [
        code(name),
        since,
        gone
          ? 'It is removed, and no setting permits it.'
          : `It is denied${debianPermitsSince ? `, except in Debian's packages from ${debianPermitsSince} on` : ''}.`,
      ]),
    ),
    '## Behaviour',
    table(
      ['upgrade', 'warning'],
      caveats.map(({ concerns, onlyIf, message }) => [
        typeof concerns === 'string' ? concerns : `${onlyIf ? 'some upgrades ' : ''}to ${versionsOf(concerns)}`,
        sentence(message),
      ]),
    ),
    '## Clients and definitions',
    rulesTable('what changes', [
      ...clientChanges.map((one) => ({ ...one, since: firstVersionWith(one.comesWith), text: sentence(one.problem) })),
      ...definitionChanges.map((one) => ({ since: firstVersionWith(one.comesWith), text: sentence(one.problem) })),
      ...refusals.flatMap(({ since, change }) => (since ? { since, level: 'blocker', text: change } : [])),
    ]),
    refusals.flatMap(({ since, change }) => (since ? [] : change)).join(' '),
    '## Settings',
    'A key that begins with `rabbit.` or `rabbitmq_` belongs to advanced.config, and `$name` stands for any name.',
    rulesTable('finding', [
      ...[...schemaRules, ...configRules].map((one) => ({
        ...one,
        text: `${codes(one.names)}: The setting ${one.problem}.`,
      })),
      {
        ...mqttPacketLimit,
        level: 'blocker',
        text: `${codes([mqttPacketLimit.name])}: The setting ${mqttPacketLimit.problem}.`,
      },
      ...fileRules.map(({ since, names, requires }) => ({
        since,
        level: 'blocker',
        text: `${codes(names)}: The setting names a file that the broker cannot read${requires === 'pem' ? ', or that is no PEM file' : ''}.`,
      })),
    ]),
    '## Plugins',
    rulesTable('finding', [
      ...pluginChanges.map((one) => ({ ...one, text: `${code(one.plugin)} ${one.problem}.` })),
      ...configDefaults.map((one) => ({ ...one, text: sentence(one.problem) })),
    ]),
  );

const refusals = Object.values(refusalRules).flatMap(({ since, change }) =>
  change === undefined ? [] : { since: [since].flat()[0], change },
);

const rulesTable = (head: string, rules: readonly (VersionSpan & { level?: string; text: string })[]): string =>
  table(
    ['target', 'level', head],
    rules
      .toSorted((one, other) => compareVersions(one.since, other.since))
      .map((rule) => [versionsOf(rule), rule.level ?? 'warning', rule.text]),
  );

function versionsOf({ since, until, againSince }: VersionSpan): string {
  if (againSince !== undefined) return `${since} or later in its series, ${againSince} or later`;
  return until === undefined ? `${since} or later` : `${since} or later, before ${until}`;
}

const range = (first: string, last: string): string => (first === last ? first : `${first} to ${last}`);

function minimumsOf(first: string, last: string): string {
  const atFirst = erlangMinimums.findLast(([since]) => compareVersions(since, first) <= 0)?.[1];
  const later = erlangMinimums
    .filter(([since]) => compareVersions(since, first) > 0 && compareVersions(since, last) <= 0)
    .map(([since, minimum]) => `${minimum} from ${since}`);
  return [atFirst ?? [], later].flat().join('; ');
}

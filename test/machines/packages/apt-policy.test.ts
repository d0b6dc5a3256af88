import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type PolicyEntry,
  parsePolicy,
  permittedPackages,
  pinnedDowngrades,
} from '../../../src/machines/packages/apt-policy.ts';

const printed = ({ version, priority, isInstalled, inRepository }: Omit<PolicyEntry, 'name'>): string =>
  [
    ` ${isInstalled ? '***' : '   '} ${version} ${priority}\n`,
    inRepository ? `       ${String(priority).padStart(4)} http://deb.example/debian trixie/main amd64 Packages\n` : '',
    isInstalled ? '        100 /var/lib/dpkg/status\n' : '',
  ].join('');

test('reads back every version table, and ignores a simulation after them', async () => {
  const row = fc.record({
    version: fc.stringMatching(/^(\d:)?\d[a-z\d.+~-]{0,12}$/),
    priority: fc.integer({ min: -100, max: 30_000 }),
    isInstalled: fc.boolean(),
    inRepository: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.stringMatching(/^erlang[a-z\d-]{0,8}$/), fc.array(row))), (tables) => {
      const text = tables.map(
        ([name, rows]) =>
          `${name}:\n  Installed: (none)\n  Candidate: 1\n  Version table:\n${rows.map(printed).join('')}`,
      );
      expect(parsePolicy(`${text.join('')}Suggested packages:\n  erlang-doc\nInst a (1 b [all])\n`)).toEqual(
        tables.flatMap(([name, rows]) => rows.map((one) => ({ name, ...one }))),
      );
    }),
    { seed: 27 },
  );
});

const name = 'rabbitmq-server';
const entry = (version: string, priority: number, inRepository = true) => ({
  name,
  version,
  priority,
  inRepository,
  isInstalled: !inRepository,
});

test.each([
  ['the old version', [entry('2', 500), entry('1', 1000)], ['1']],
  ['the old version, below 1000', [entry('2', 500), entry('1', 999)], []],
  ['the whole repository', [entry('2', 1001), entry('1', 1001)], []],
  ['a newer version', [entry('3', 1001), entry('2', 500)], []],
  ['a version that no repository has', [entry('2', 500), entry('1', 1001, false)], []],
])('a pin on %s', (_, policy, expected) => {
  expect(pinnedDowngrades(policy, [{ name, version: '2' }]).map(({ version }) => version)).toEqual(expected);
});

test('a negative pin withdraws a version', () => {
  expect(permittedPackages([entry('2', -1), entry('1', 1)])).toEqual([{ name, version: '1' }]);
});

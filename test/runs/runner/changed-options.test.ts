import { expect, it } from 'vitest';
import { rollingFlags, upgradeFlags } from '../../../src/cli/flags/rolling.js';
import { fixedOptionsIn } from '../../../src/runs/runner/changed-options.js';

const missing: object = Object.fromEntries(
  Object.entries({ ...rollingFlags, ...upgradeFlags }).map(([name, spec]) => [name, spec.default]),
);

it('resume reports no options if none were given', () => {
  expect(fixedOptionsIn(missing)).toEqual([]);
});

it('resume reports only the options that it ignores', () => {
  const given = { soak: 60, hold: true, 'state-timeout': { install: 9 }, 'allow-missing-queues': true };
  expect(fixedOptionsIn({ ...missing, ...given })).toEqual(['--soak', '--hold']);
});

import { expect, it } from 'vitest';
import { isCheck, isFailedCheck } from '../parity/check-outcome.ts';
import { formatterOf } from '../parity/compare.ts';
import { commandOf } from '../parity/recorded.ts';
import { healthCheckChangeRows, healthCheckRows } from '../parity/rows/health-checks.ts';
import { memberOfQueueRows } from '../parity/rows/members-of-queues.ts';
import { membershipRows } from '../parity/rows/membership.ts';
import { mirroringPolicyRows } from '../parity/rows/mirroring-policies.ts';
import { nodeFactChangeRows } from '../parity/rows/node-facts.ts';
import { nodeChangeRows } from '../parity/rows/nodes.ts';
import { commands } from './snapshot.ts';

const failing = [
  ...[...healthCheckRows, ...healthCheckChangeRows, ...nodeChangeRows, ...nodeFactChangeRows],
  ...[...mirroringPolicyRows, ...membershipRows, ...memberOfQueueRows],
].filter(isFailedCheck);

it.each(['', 'json'])(
  'each check of the node tools has a parity row in which it fails, with formatter "%s"',
  (formatter) => {
    const covered = failing.filter(({ argv }) => formatterOf(argv) === formatter).map(commandOf);
    expect(commands.map(({ name }) => name).filter((name) => isCheck(name) && !covered.includes(name))).toEqual([]);
  },
);

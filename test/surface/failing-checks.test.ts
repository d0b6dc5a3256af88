import { expect, it } from 'vitest';
import { isCheck, isFailedCheck } from '../parity/check-outcome.js';
import { formatterOf } from '../parity/compare.js';
import { commandOf } from '../parity/recorded.js';
import { healthCheckChangeRows, healthCheckRows } from '../parity/rows/health-checks.js';
import { memberOfQueueRows } from '../parity/rows/members-of-queues.js';
import { membershipRows } from '../parity/rows/membership.js';
import { mirroringPolicyRows } from '../parity/rows/mirroring-policies.js';
import { nodeFactChangeRows } from '../parity/rows/node-facts.js';
import { nodeChangeRows } from '../parity/rows/nodes.js';
import { commands } from './snapshot.js';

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

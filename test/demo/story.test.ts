import { expect, test } from 'vitest';
import { brokerSource } from '../helpers/programs.mjs';
import { titled } from '../helpers/skipping.ts';
import { tryRun } from '../lab/child-process.ts';
import { labUnavailable } from '../lab/debian-packages.ts';
import { runsTier } from '../runner/tiers.ts';

// Where hosts can run, other tests cover the same ground, so only the sweeps repeat it.
const isWanted = labUnavailable() !== undefined || runsTier('all');
const lack = brokerSource() ? undefined : 'has no micromamba, rabbitmq-server or apt';

test.runIf(isWanted && !lack)(
  titled('the demo clusters three brokers, and rolls through them without losing a message', lack),
  async () => {
    const { code, stdout, stderr } = await tryRun([process.execPath, 'test/demo/demo.ts'], {
      deadline: 1800,
    });
    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/\b[1-9]\d+ messages were confirmed: 0 lost/);
    expect(stderr.match(/node done in/g)).toHaveLength(3);
    expect(stderr).not.toContain('drain: done');
  },
  1_900_000,
);

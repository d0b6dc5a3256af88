import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/async/clock.ts';
import type { Override } from '../../../src/cluster/stored-runs/run-options.ts';
import type { NodeContext } from '../../../src/runs/engine/node-turn.ts';
import { Stopwatch } from '../../../src/runs/engine/open-engine.ts';
import { createDataCopy } from '../../../src/runs/steps/data-copy.ts';
import { describeUnless, noRoot } from '../../helpers/skipping.ts';
import { BrokerHome } from '../../operations/broker-home.ts';

/** 1000 kB of data on a disk that reports the given free space. */
async function keep(free: number, limit: number, overrides: readonly Override[] = []): Promise<boolean> {
  const machine = new BrokerHome();
  machine.program('du', "printf '1000\\tmnesia'");
  machine.program('df', `echo head; echo "disk 0 0 ${free}"`);
  const context = {
    member: { name: 'rabbit@mq1', node: { host: machine.host } },
    plan: { diskFreeLimit: limit * 1024 },
    engine: { run: 'run', plan: { options: { overrides } }, stopwatch: new Stopwatch(systemClock) },
    timeout: 60,
  } as unknown as NodeContext;
  try {
    await createDataCopy(context);
    return existsSync(join(machine.home, 'rabbitctl-run', 'data'));
  } finally {
    machine.remove();
  }
}

describeUnless(noRoot, 'the copy of a node’s data', () => {
  test('is made if enough space remains', async () => {
    expect(await keep(1600, 500)).toBe(true);
  });

  test('needs an override if RabbitMQ would block publishers', async () => {
    await expect(keep(1400, 500)).rejects.toMatchObject({ hint: expect.stringContaining('1000 kB are needed') });
    expect(await keep(1400, 500, ['small-disk'])).toBe(true);
  });
});

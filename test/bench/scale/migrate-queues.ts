import { enablePlugins } from '../../hosts/migration/scene.ts';
import { migrateShortQueues } from '../../hosts/scale/migrate-short-queues.ts';
import type { Comparison, ScaleCase } from './scale-case.ts';

/** The outage is the time of the states from `lock-out` to `let-in`. */
export const migrateQueues: ScaleCase = async ({ lab, meter, sized, baseline }) => {
  const disablePlugins = await enablePlugins(lab);
  const [few, many] = [sized(20), sized(200)];
  meter.delayMs = 80;
  const small = await migrateShortQueues(meter, few);
  const { outage, predicted, rowsPerQueue, profile } = await migrateShortQueues(meter, many);
  const name = `outage of \`migrate-queues\`, ${many} short queues at 80 ms`;
  const comparisons: Comparison[] = [
    { name: `${name}, against its prediction`, ours: outage, against: predicted, unit: 's', atMost: 1.5, profile },
    { name: 'that prediction, against the outage', ours: predicted, against: outage, unit: 's', atMost: 1.5 },
    {
      name: `listed rows per migrated queue, ${many} queues against ${few}`,
      ours: rowsPerQueue,
      against: small.rowsPerQueue,
      unit: 'rows',
      atMost: 1.5,
    },
  ];
  if (baseline !== undefined) {
    const before = await migrateShortQueues(meter, many, baseline);
    comparisons.push({
      name: `${name}, against the earlier build`,
      ours: outage,
      against: before.outage,
      unit: 's',
      atMost: 0.75,
      profile: `the earlier build: ${before.rowsPerQueue.toFixed(0)} rows per queue, ${before.profile}`,
    });
  }
  await disablePlugins();
  return comparisons;
};

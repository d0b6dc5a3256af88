// npm run bench:migrate: the speed of migrate-queues against a bare shovel, and the window for many full queues.
// `-- --hosts 1 --messages 2000 --queues 3 --length 100` for a short run. Needs an otherwise idle machine.
import { parseArgs } from 'node:util';
import type { Queue } from '../../src/api/queues.ts';
import { localUri } from '../../src/runs/migration/move.ts';
import { enablePlugins, Scene } from '../hosts/migration/scene.ts';
import { findLab, upLab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';

const option = (value: string) => ({ type: 'string', default: value }) as const;
const { values } = parseArgs({
  options: {
    ...{ suite: option('trixie'), hosts: option('3'), prefix: option('move') },
    ...{ messages: option('100000'), queues: option('50'), length: option('4100') },
  },
});
const { suite, prefix } = values;
const messages = Number(values.messages);
const print = (line: string) => process.stdout.write(`${line}\n`);
const rate = (seconds: number) => `${Math.round(messages / seconds)} messages/s`;

const found = findLab(prefix);
const lab = found ?? (await upLab({ suite, hosts: Number(values.hosts), prefix, tls: false }));
try {
  if (found === undefined) await lab.formCluster();
  await enablePlugins(lab);
  print(`${messages} messages of 1 KiB, bare shovel into a quorum queue: ${rate(await inScene(timeBareShovel))}`);
  const one = await inScene((scene) => migrate(scene, 1, messages, 1024));
  print(
    `migrate-queues: move-out ${rate(one.secondsOf('move-out'))}, move-in with its count ${rate(one.secondsOf('move-in'))}. ${one.window}`,
  );
  const many = await inScene((scene) => migrate(scene, Number(values.queues), Number(values.length), 16 * 1024));
  print(`${values.queues} queues of ${values.length} messages of 16 KiB: ${many.window}`);
} finally {
  if (found === undefined) await lab.down();
}

async function inScene<T>(work: (scene: Scene) => Promise<T>): Promise<T> {
  const scene = await new Scene(lab).open();
  return work(scene).finally(() => scene.close());
}

async function timeBareShovel(scene: Scene): Promise<number> {
  await scene.fill('old', messages, { size: 1024 });
  await scene.fill('new', 0, { args: { 'x-queue-type': 'quorum' } });
  const [uri, began] = [localUri(scene.vhost), performance.now()];
  await scene.in('PUT', 'parameters/shovel/V/bare', {
    value: { 'src-uri': uri, 'src-queue': 'old', 'dest-uri': uri, 'dest-queue': 'new' },
  });
  const isEmpty = async () => {
    const queues = await scene.in<Queue[]>('GET', 'queues/V?disable_stats=true&enable_queue_totals=true');
    return queues.find(({ name }) => name === 'old')?.messages === 0;
  };
  await until('the shovel to finish', isEmpty, { seconds: 3600 });
  return (performance.now() - began) / 1000;
}

/** Throws unless the run succeeds without a difference in its counts. */
async function migrate(scene: Scene, queues: number, length: number, size: number) {
  for (let index = 0; index < queues; index++) await scene.fill(`queue-${index}`, length, { size });
  await until('the statistics, from which the plan takes sizes', async () =>
    (await scene.in<Queue[]>('GET', 'queues/V')).every((queue) => queue.message_bytes === length * size),
  );
  const { code, stdout, output } = await scene.migrate(['run', '-p', scene.vhost, '-o', 'json']);
  if (code !== 0) throw new Error(output);
  const report = JSON.parse(stdout) as {
    hint: string;
    warnings: unknown[];
    steps: { state: string; seconds: number }[];
  };
  if (report.warnings.length > 0) throw new Error(output);
  return {
    window: report.hint.split('\n')[0],
    secondsOf: (name: string) => Number(report.steps.find(({ state }) => state === name)?.seconds),
  };
}

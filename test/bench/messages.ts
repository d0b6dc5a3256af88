// npm run bench:messages: dump-messages and load-messages against a bare amqplib client, and their peak memory.
// The last two rows have `--times` as many messages; `-- --messages 20000 --times 0` is a short run.
// Needs an otherwise idle machine.
import { appendFileSync, readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { programArgv } from '../helpers/program.ts';
import { MessageScene } from '../hosts/message-files/scene.ts';
import { localEnvironment } from '../hosts/operator.ts';
import { findLab, upLab } from '../lab/lab.ts';
import { type Candidate, here } from './measure.ts';

const option = (value: string) => ({ type: 'string', default: value }) as const;
const { values } = parseArgs({
  options: {
    ...{ suite: option('trixie'), prefix: option('files') },
    ...{ messages: option('100000'), size: option('256'), times: option('10') },
  },
});
const { suite, prefix, size } = values;
const [count, times] = [Number(values.messages), Number(values.times)];
const bareClient = fileURLToPath(new URL('bare-client.mjs', import.meta.url));

const found = findLab(prefix);
const lab = found ?? (await upLab({ suite, hosts: 1, prefix, tls: false }));
const scene = await new MessageScene(lab).open();
try {
  await scene.declare('q', 'classic');
  process.stdout.write(
    '| messages | program | wall, s | messages/s | CPU, s | peak, MiB |\n|---|---|---|---|---|---|\n',
  );
  // Each step fills or empties the queue for the next one.
  await step('bare publisher', count, bare('publish'), count);
  await step('dump-messages --remove', count, ours('dump-messages q --remove --file @dump'), 0);
  await step('load-messages', count, ours('load-messages @dump --to q'), count);
  await step('bare consumer', count, bare('consume'), 0);
  if (statSync(scene.file('bare')).size !== count * Number(size)) throw new Error('the bodies have changed');
  if (times > 0) {
    const lines = readFileSync(scene.file('dump'));
    for (let copy = 0; copy < times; copy++) appendFileSync(scene.file('long'), lines);
    await step('load-messages', count * times, ours('load-messages @long --to q'), count * times);
    await step('dump-messages --remove', count * times, ours('dump-messages q --remove --file @long-dump'), 0);
  }
} finally {
  await scene.close();
  if (found === undefined) await lab.down();
}

function ours(line: string): Candidate {
  const { home, configFile } = scene.operator;
  return here(programArgv(scene.words(line)), { ...localEnvironment(home), RABBITCTL_CONFIG: configFile }, 3600);
}

function bare(action: string): Candidate {
  return here([process.execPath, bareClient, action, String(count), size, scene.file('bare')], { AMQP_URL: scene.url });
}

/** Prints a row, and throws unless the queue is left with `left` messages. */
async function step(name: string, messages: number, candidate: Candidate, left: number): Promise<void> {
  const { wall, processor, peak } = await candidate();
  const cells = [(wall / 1000).toFixed(1), Math.round(messages / (wall / 1000)), (processor / 1000).toFixed(1)];
  process.stdout.write(`| ${[messages, name, ...cells, Math.round(peak)].join(' | ')} |\n`);
  await scene.awaitCount('q', left);
}

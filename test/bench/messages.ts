// npm run bench:messages: dump-messages and load-messages against a bare amqplib client, and their peak memory.
// `-- --messages 20000 --rounds 1` for a short run. Needs an otherwise idle machine.
import { rmSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { MessageScene } from '../hosts/message-files/scene.js';
import { localEnvironment } from '../hosts/operator.js';
import { findLab, upLab } from '../lab/lab.js';
import { programArgv } from '../program.js';
import { here, type Measure } from './measure.js';

const option = (value: string) => ({ type: 'string', default: value }) as const;
const { values } = parseArgs({
  options: {
    ...{ suite: option('trixie'), prefix: option('files') },
    ...{ messages: option('100000,1000000'), size: option('256'), rounds: option('1') },
  },
});
const { suite, prefix, size } = values;
const bareClient = fileURLToPath(new URL('bare-client.mjs', import.meta.url));

const found = findLab(prefix);
const lab = found ?? (await upLab({ suite, hosts: 1, prefix, tls: false }));
const scene = await new MessageScene(lab).open();
try {
  await scene.declare('q', 'classic');
  process.stdout.write(
    '| messages | program | wall, s | messages/s | CPU, s | peak, MiB |\n|---|---|---|---|---|---|\n',
  );
  for (const count of values.messages.split(',').map(Number))
    for (let round = 0; round < Number(values.rounds); round++) await compare(count);
} finally {
  await scene.close();
  if (found === undefined) await lab.down();
}

/** Each step fills or empties the queue for the next one. */
async function compare(count: number): Promise<void> {
  const env = { ...localEnvironment(scene.operator.home), RABBITCTL_CONFIG: scene.operator.configFile };
  const ours = (line: string) => here(programArgv(scene.words(line)), env);
  const bare = (action: string) =>
    here([process.execPath, bareClient, action, String(count), size, scene.file('bare')], { AMQP_URL: scene.url });
  const steps = [
    ['bare publisher', bare('publish'), count],
    ['dump-messages --remove', ours('dump-messages q --remove --file @dump'), 0],
    ['load-messages', ours('load-messages @dump --queue q'), count],
    ['bare consumer', bare('consume'), 0],
  ] as const;
  for (const [name, candidate, left] of steps) {
    print(count, name, await candidate());
    await scene.awaitCount('q', left);
  }
  if (statSync(scene.file('bare')).size !== count * Number(size)) throw new Error('the bodies have changed');
  for (const name of ['bare', 'dump']) rmSync(scene.file(name));
}

function print(count: number, name: string, { wall, processor, peak }: Measure): void {
  const cells = [(wall / 1000).toFixed(1), Math.round(count / (wall / 1000)), (processor / 1000).toFixed(1)];
  process.stdout.write(`| ${[count, name, ...cells, Math.round(peak)].join(' | ')} |\n`);
}

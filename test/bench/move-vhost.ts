// npm run bench:move: the outage of move-vhost, its rate against a bare relay in amqplib, and its peak memory.
// `-- --times 0` omits the longest move. Needs an otherwise idle machine.
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { programArgv } from '../helpers/program.ts';
import { Broker } from '../hosts/move-vhost/broker.ts';
import { localEnvironment, Operator } from '../hosts/operator.ts';
import { run } from '../lab/child-process.ts';
import { findLab, upLab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { here } from './measure.ts';

const option = (value: string) => ({ type: 'string', default: value }) as const;
const { values } = parseArgs({ options: { messages: option('100000'), times: option('10') } });
const [count, times] = [Number(values.messages), Number(values.times)];

async function open(name: string, suite: string, prefix: string) {
  const found = findLab(prefix);
  const lab = found ?? (await upLab({ suite, hosts: 1, prefix, tls: false }));
  return {
    broker: new Broker(name, lab, lab.hosts[0] as LabHost, 'bench'),
    end: async () => void (found ?? (await lab.down())),
  };
}

const sides = [await open('blue', '3.13', 'bl'), await open('green', 'forky', 'gr')] as const;
const [{ broker: blue }, { broker: green }] = sides;
const operator = new Operator(blue.configEntry() + green.configEntry());
const move = '-C blue move-vhost -p bench --to green --yes'.split(' ');
const print = (...cells: readonly (string | number)[]) => process.stdout.write(`| ${cells.join(' | ')} |\n`);
try {
  await fillBlue(20, 500);
  const { stderr } = await operator.run(...move);
  print('20 queues, 10,000 messages', /closed for .*/.exec(stderr)?.[0] ?? stderr);
  for (let round = 0; round < 3; round++) {
    await fillBlue(1, count);
    await green.create();
    await green.fill('q', 0);
    const [FROM_URL, TO_URL] = [blue, green].map(({ host }) => `amqp://bench:secret@${host.address}/bench`);
    const relay = [process.execPath, fileURLToPath(new URL('bare-relay.mjs', import.meta.url)), String(count)];
    print(
      'bare relay',
      `${Math.round(count / Number(await run(relay, { env: { FROM_URL, TO_URL }, deadline: 600 })))} messages/s`,
    );
    await fillBlue(1, count);
    const report = JSON.parse((await operator.run(...move, '-o', 'json')).stdout) as {
      steps: { state: string; seconds: number }[];
    };
    print(
      'the state move',
      `${Math.round(count / Number(report.steps.find(({ state }) => state === 'move')?.seconds))} messages/s`,
    );
  }
  if (times > 0) {
    await fillBlue(1, count * times);
    const env = { ...localEnvironment(operator.home), RABBITCTL_CONFIG: operator.configFile };
    const { wall, peak } = await here(programArgv(move), env, 3600)();
    print(`${count * times} messages`, `${(wall / 1000).toFixed(0)} s`, `${Math.round(peak)} MiB`);
  }
} finally {
  operator.leave();
  for (const { broker, end } of sides) await broker.remove().then(end);
}

/** With many queues, every fourth is a quorum queue. */
async function fillBlue(queues: number, messages: number): Promise<void> {
  for (const side of [blue, green]) await side.remove();
  await blue.create();
  for (let at = 0; at < queues; at++) {
    const name = queues === 1 ? 'q' : `q${at}`;
    await blue.fill(name, 0, at % 4 === 3 ? { 'x-queue-type': 'quorum' } : {});
    await blue.use(async (channel) => {
      for (let sent = 1; sent <= messages; sent++) {
        channel.publish('amq.direct', `to ${name}`, Buffer.alloc(256), {
          persistent: true,
          headers: { a: sent, b: 'text' },
        });
        if (sent % 5000 === 0) await channel.waitForConfirms();
      }
    });
  }
}

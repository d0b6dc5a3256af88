// npm run bench:trial: measures how long a trial of forky's RabbitMQ takes on a trixie host, and how much it slows a
// publisher there.
// `-- --queues 1000 --rounds 1` for a shorter run. Needs an otherwise idle machine.
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from 'amqplib';
import { Operator } from '../hosts/operator.ts';
import { findLab, upLab } from '../lab/lab.ts';
import { offerLaterRelease, planTrial } from '../upgrade-hosts/trial-node.ts';
import { define, queueOf } from './fill.ts';

const { values } = parseArgs({
  options: {
    queues: { type: 'string', default: '10000' },
    rounds: { type: 'string', default: '3' },
    prefix: { type: 'string', default: 'trial' },
  },
});

const found = findLab(values.prefix);
const lab = found ?? (await upLab({ suite: 'trixie', hosts: 1, prefix: values.prefix, tls: false }));
const operator = new Operator(lab, { hosts: lab.hosts.slice(0, 1) });
const print = (line: string) => process.stdout.write(`${line}\n`);
const goal = (isMet: boolean) => (isMet ? 'met' : 'missed');
try {
  const later = await offerLaterRelease(lab);
  const seconds = await timeTrial(later);
  print(`plan --trial, blank node: ${seconds.toFixed(1)} s (under 30 s: ${goal(seconds < 30)})`);
  const shares: number[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    const before = await rateDuring(() => sleep(10_000));
    const beside = await rateDuring(() => timeTrial(later));
    const after = await rateDuring(() => sleep(10_000));
    print(`confirmed messages a second: ${before} before, ${beside} beside a trial, ${after} after`);
    shares.push((200 * beside) / (before + after));
  }
  const median = shares.toSorted((one, other) => one - other)[(shares.length - 1) >> 1];
  if (median !== undefined) print(`publishing keeps ${median.toFixed(0)} % (at least 90 %: ${goal(median >= 90)})`);
  const queues = Array.from({ length: Number(values.queues) }, (_, at) => queueOf('/', `bench-${at}`));
  await define(lab, 'queues', queues);
  print(`plan --trial, ${values.queues} queues: ${(await timeTrial(later)).toFixed(1)} s`);
} finally {
  operator.leave();
  if (found === undefined) await lab.down();
}

/** Returns seconds. Throws unless the trial passes completely. */
async function timeTrial(version: string): Promise<number> {
  const began = performance.now();
  const verdicts = await planTrial(operator, version);
  if (verdicts.map(({ level }) => level).join() !== 'ok') throw new Error(JSON.stringify(verdicts));
  return (performance.now() - began) / 1000;
}

/** Publishes as fast as the node confirms, 100 messages of 1 KiB at a time. Returns messages a second. */
async function rateDuring(work: () => Promise<unknown>): Promise<number> {
  const connection = await connect(`amqp://${lab.username}:${lab.password}@${lab.hosts[0]?.address}`, {
    noDelay: true,
  });
  try {
    const channel = await connection.createConfirmChannel();
    const { queue } = await channel.assertQueue('', { exclusive: true, maxLength: 1000 });
    const [began, body, done] = [performance.now(), Buffer.alloc(1024), new AbortController()];
    let count = 0;
    const publish = async () => {
      for (; !done.signal.aborted; count += 100) {
        for (let index = 0; index < 100; index++) channel.sendToQueue(queue, body);
        await channel.waitForConfirms();
      }
    };
    await Promise.all([publish(), work().finally(() => done.abort())]);
    return Math.round((count * 1000) / (performance.now() - began));
  } finally {
    await connection.close();
  }
}

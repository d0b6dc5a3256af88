import { mapSideBySide } from '../../../src/async/side-by-side.ts';
import { programArgv } from '../../helpers/program.ts';
import { tryRun } from '../../lab/child-process.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { asAdministrator } from '../as-administrator.ts';
import { declareQueues } from './declare-queues.ts';
import type { Meter } from './meter.ts';

interface Report {
  readonly message: string;
  readonly steps: readonly { readonly state: string; readonly seconds: number }[];
}

/**
 * Migrates queues with one message and one binding each, in a virtual host of their own. `program` is bin/run.js of
 * another build. Throws unless every message arrives.
 */
export async function migrateShortQueues(meter: Meter, count: number, program?: string) {
  const { lab, operator } = meter;
  const ask = asAdministrator(lab, lab.hosts[0] as LabHost);
  const vhost = `short-${count}-${program === undefined ? 'now' : 'before'}`;
  const migrate = async <Answer>(subcommand: string): Promise<Answer> => {
    const words = ['migrate-queues', subcommand, '-p', vhost, '--api-only', '--yes', '-o', 'json'];
    const argv = program === undefined ? programArgv(words) : [process.execPath, program, ...words];
    const env = { PATH: process.env.PATH ?? '', HOME: operator.home, RABBITCTL_CONFIG: operator.configFile };
    const { code, stdout, stderr } = await tryRun(argv, { env, deadline: 1800 });
    if (code !== 0) throw new Error(`${subcommand} ended with ${code}: ${stdout.slice(-3000)}${stderr.slice(-3000)}`);
    return JSON.parse(stdout) as Answer;
  };
  try {
    const names = await declareQueues(lab, { vhost, type: 'classic', count, messages: 1 });
    await mapSideBySide(names, (name) =>
      ask('POST', `bindings/${vhost}/e/amq.direct/q/${name}`, { routing_key: name }),
    );
    const { vhosts } = await migrate<{ vhosts: { seconds: number }[] }>('plan');
    Object.assign(meter.cost, { requests: [], queueRows: 0 });
    const { message, steps } = await migrate<Report>('run');
    if (!message.includes(`with ${count} message`)) throw new Error(message);
    const { requests, queueRows } = structuredClone(meter.cost);
    const closed = steps.filter(({ state }) => /^(lock-out|move-out|replace|move-in|let-in)$/.test(state));
    return {
      requests,
      rowsPerQueue: queueRows / count,
      predicted: Number(vhosts[0]?.seconds),
      outage: closed.reduce((sum, { seconds }) => sum + seconds, 0),
      profile: `${requests.length} requests; ${steps.map(({ state, seconds }) => `${state} ${seconds.toFixed(1)} s`).join(', ')}`,
    };
  } finally {
    await ask('DELETE', `vhosts/${vhost}`);
  }
}

import { readGivenUp, writeGivenUp } from '../../cluster/runs/given-up.js';
import { CheckFailed } from '../../errors.js';
import { runJob } from '../../runs/engine/job.js';
import type { NodeContext } from '../../runs/engine/node-turn.js';
import { runAsKeeper } from '../../ssh/broker-scripts.js';
import { isDown } from '../../ssh/broker-service.js';
import { script } from '../../ssh/script.js';
import { findData } from './node-data.js';
import type { RepairPlan } from './options.js';
import { proveDown } from './steps.js';

const shutOutScript = script('operations/repair-node/scripts/shut-out.sh');

/**
 * Gives the survivor a new Erlang cookie, and notes the lost nodes in its data. With the old cookie, they would depose
 * its leaders when their machines boot, and cut its streams back. Throws CheckFailed.
 */
export async function shutOut(context: NodeContext<RepairPlan>): Promise<void> {
  const { engine, member } = context;
  const { gone = [], overrides } = engine.plan.options;
  const { directory, aside, isShutOut } = await findData(member, engine.run);
  if (isShutOut) return;
  await engine.lock.check();
  // A reboot since the copy has started the broker with the old cookie.
  if (!isDown(await member.service.probe())) await runJob(context, 'stop', member.service.stopArgv);
  await proveDown.perform(context);
  const cookie = overrides.includes('old-cookie') ? 'old' : 'new';
  const argv = ['sh', '-c', shutOutScript, 'rabbitctl', directory, aside, cookie, ...gone];
  const { code, stderr } = await runAsKeeper(member.node, argv, { deadline: context.timeout * 1000 });
  if (code !== 0)
    throw new CheckFailed(`${member.name} cannot shut the lost nodes out`, {
      node: member.name,
      hint: stderr.trim(),
      accept: { override: 'old-cookie', lead: 'If its cookie cannot be replaced' },
    });
  if (cookie === 'new') context.note(`has a new Erlang cookie; the old one is in ${aside}/erlang.cookie`);
}

/** Notes the lost nodes in the cluster, where `health` finds them without SSH. Throws API errors. */
export async function recordGivenUp({ engine, member }: NodeContext<RepairPlan>, areMembers: boolean): Promise<void> {
  const { api } = member.node;
  const earlier = (await readGivenUp(api, [member.name]))?.nodes ?? [];
  const nodes = [...new Set([...earlier, ...(engine.plan.options.gone ?? [])])];
  await engine.lock.check();
  await writeGivenUp(api, { survivor: member.name, nodes, areMembers });
}

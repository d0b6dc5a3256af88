import type { Wording } from '../../checks/finding.ts';
import { readGivenUp, writeGivenUp } from '../../cluster/stored-runs/given-up.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import { runAsKeeper } from '../../machines/broker/broker-scripts.ts';
import { isDown } from '../../machines/broker/broker-service.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import { runJob } from '../../runs/engine/job.ts';
import type { NodeContext } from '../../runs/engine/node-turn.ts';
import type { Output } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { findData } from './node-data.ts';
import type { RepairPlan } from './options.ts';
import { proveDown } from './steps.ts';

const shutOutScript = script('operations/repair-node/scripts/shut-out.sh');
const toolCookieScript = script('operations/repair-node/scripts/tool-cookie.sh');
const otherCookieScript = script('operations/repair-node/scripts/other-cookie.sh');

/**
 * Gives the survivor a new Erlang cookie, and notes the lost nodes in its data. With the old cookie, they would depose
 * its leaders when their machines boot, and cut its streams back. Throws CheckFailed.
 */
export async function shutOut(context: NodeContext<RepairPlan>): Promise<void> {
  const { engine, member } = context;
  const { gone = [] } = engine.plan.options;
  const { directory, aside, isShutOut } = await findData(member, engine.run, engine.plan.copyIn);
  if (isShutOut) return;
  await engine.lock.check();
  // A reboot since the copy has started the broker with the old cookie.
  if (!isDown(await member.service.probe())) await runJob(context, 'stop', member.service.stopArgv);
  await proveDown.perform(context);
  const cookie = isAccepted(engine, oldCookie) ? 'old' : 'new';
  const argv = ['sh', '-c', shutOutScript, 'rabbitctl', directory, aside, cookie, ...gone];
  const { code, stderr } = await runAsKeeper(member.node, argv, { deadline: context.timeout * 1000 });
  if (code !== 0)
    throw new CheckFailed(`${member.name} cannot shut the lost nodes out`, {
      node: member.name,
      hint: stderr.trim(),
      accept: { ...oldCookie, lead: 'If its cookie cannot be replaced' },
    });
  if (cookie === 'new') context.note(`has a new Erlang cookie; the old one is in ${aside}/erlang.cookie`);
}

export const oldCookie = { override: 'old-cookie', findings: ['the surviving node keeps its Erlang cookie'] };

/** Says why a new cookie would lock the node tool out, and how to prevent that. Throws CheckFailed and the errors of `runAsOwner`. */
export async function findToolLockout({ name, node }: QueryableMember): Promise<Wording | undefined> {
  const answerOf = ({ code, stdout, stderr }: Output): string => {
    if (code === 0) return stdout.trim();
    throw new CheckFailed(`the cookie of the node tool of ${name} cannot be found`, {
      node: name,
      hint: stderr.trim(),
    });
  };
  const limits = { deadline: 60_000 };
  const mode = node.sudo === false ? 'plain' : 'sudo';
  const used = answerOf(await node.host.run(['sh', '-c', toolCookieScript, 'rabbitctl', mode, 'rabbitmqctl'], limits));
  const own = answerOf(await runAsOwner(node.host, ['sh', '-c', otherCookieScript, 'rabbitctl', name, used], limits));
  if (own === '') return undefined;
  const remedy = used.startsWith('/')
    ? `${mode === 'plain' ? 'Set sudo = true in the config file, or log' : 'Log'} in as the broker's user (ssh.user). For root, a symbolic link to the broker's file is enough`
    : 'Remove that variable from the environment of the login user';
  return {
    problem: `its node tool reads the cookie from ${used}, and would be locked out by a new one in ${own}`,
    advice: `${remedy}.`,
  };
}

/** Notes the lost nodes in the cluster, where `health` finds them without SSH. Throws API errors. */
export async function recordGivenUp({ engine, member }: NodeContext<RepairPlan>, areMembers: boolean): Promise<void> {
  const { api } = member.node;
  const earlier = (await readGivenUp(api, [member.name]))?.nodes ?? [];
  const nodes = [...new Set([...earlier, ...(engine.plan.options.gone ?? [])])];
  await engine.lock.check();
  await writeGivenUp(api, { survivor: member.name, nodes, areMembers });
}

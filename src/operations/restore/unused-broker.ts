import { evalViaTool } from '../../cluster/discovery.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { isFullName } from '../../config/addresses.ts';
import { CheckFailed } from '../../errors.ts';
import { type BrokerProbe, brokerUnit, nodeBroker } from '../../machines/broker/broker-service.ts';
import { runAsOwner } from '../../ssh/sudo.ts';

// A package starts a broker when it is installed. A restore onto new machines stops it, if it is unused.

export const mayRun = ({ processes, service, registered }: BrokerProbe): boolean =>
  processes > 0 || !['inactive', 'failed', 'unknown'].includes(service) || registered;

/**
 * Returns the name of the broker that runs in the node's place. Until the settings are restored, the package's service
 * may have another name, such as a short one. Throws the errors of a probe.
 */
export async function findOccupant({ name, node }: Member, probe: BrokerProbe): Promise<string | undefined> {
  for (const other of probe.runner === undefined ? (probe.others ?? []).filter(isFullName) : []) {
    if ((await nodeBroker(node.host, other).probe()).unit === brokerUnit) return other;
  }
  return mayRun(probe) ? name : undefined;
}

/** Says why a broker must not be stopped, if it must not. `members` are the nodes of the backup. Throws like `Node.tool`. */
export async function findUse(
  { node }: Member,
  broker: string,
  members: readonly string[],
): Promise<string | undefined> {
  const answer = (await evalViaTool({ name: broker, host: node.host, sudo: node.sudo }, countUse)) ?? '';
  const [, queues, clients, peers] = /\{true,(\d+),(\d+),\[(.*)\]\}/.exec(answer.replace(/[\s']/g, '')) ?? [];
  if (peers === undefined) return 'does not report whether it is in use';
  if (queues !== '0') return 'has queues';
  if (clients !== '0') return 'has clients';
  const strangers = peers.split(',').filter((peer) => peer !== '' && !members.includes(peer));
  return strangers.length === 0 ? undefined : `is clustered with ${strangers.join(', ')}`;
}

/** With Mnesia, `count` lacks the durable queues that are down. */
const countUse = `
Durable = [Q || erlang:function_exported(rabbit_amqqueue, list_durable, 0), Q <- rabbit_amqqueue:list_durable()],
{rabbit:is_running(), rabbit_amqqueue:count() + length(Durable), length(rabbit_networking:local_connections()), nodes()}.`;

/** Throws CheckFailed and the errors of `runAsOwner`. */
export async function stopOccupant({ name, node }: Member, broker: string, seconds: number): Promise<void> {
  const { stopArgv } = nodeBroker(node.host, broker);
  const { code, stderr } = await runAsOwner(node.host, stopArgv, { deadline: seconds * 1000 });
  if (code !== 0) throw new CheckFailed(`${broker} cannot be stopped`, { node: name, hint: stderr.trim() });
}

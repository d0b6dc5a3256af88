import type { ClusterNode } from '../../api/nodes.ts';
import { CheckFailed } from '../../errors.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { askEach, type NamedNode } from '../facts/node-queries.ts';
import { membersOf, rowOf, type Snapshot, whyUnreported } from '../facts/snapshot.ts';
import { formatNumber, type HealthFinding, notChecked, type Outcome, outcome } from '../finding.ts';
import { limitScript, readMachineOnce } from './clock.ts';

/** Finds members that the kernel would kill before their memory alarm. */
export async function checkMemoryLimits({ nodes, apiOnly }: Snapshot): Promise<Outcome> {
  if (apiOnly) return notChecked(['memory-limit'], 'this check runs a command on the nodes, which --api-only forbids');
  const members = nodes.filter(({ name }) => membersOf(nodes).includes(name));
  const { found, unchecked } = await askEach(members, async (member) => {
    const row = rowOf(member.name, nodes);
    if (row?.mem_limit === undefined) throw new CheckFailed(whyUnreported('memory', member.name, nodes));
    return checkMemoryLimit(member, row, async () => (await readMachineOnce(member, nodes)).rest);
  });
  return outcome(
    found,
    unchecked.map(({ node, error }) => ({
      check: 'memory-limit',
      node: node.name,
      reason: error.message,
      ...(error instanceof HiddenControlGroup && { isUsual: true }),
    })),
  );
}

class HiddenControlGroup extends CheckFailed {}

/** Compares a node's alarm with the limit of its control group. Throws CheckFailed if either is unknown, and like Host.run. */
export async function checkMemoryLimit(
  { name, node: { host } }: NamedNode,
  { mem_limit: alarm, os_pid: pid }: Pick<ClusterNode, 'mem_limit' | 'os_pid'>,
  read = async () =>
    (await host.run(['sh', '-c', limitScript, 'rabbitctl', String(pid), '/proc'], { deadline: 10_000 })).stdout,
): Promise<readonly HealthFinding[]> {
  if (typeof alarm !== 'number' || !/^\d+$/.test(String(pid)))
    throw new CheckFailed('the node does not report its mem_limit or its os_pid');
  const stdout = await read();
  if (!/^end$/m.test(stdout)) throw new HiddenControlGroup("the broker's control group is not visible");
  const limit = Math.min(...[...stdout.matchAll(/limit (\d+)$/gm)].map(([, bytes]) => Number(bytes)));
  if (alarm < limit) return [];
  const mebibytes = (bytes: number) => formatNumber(Math.floor(bytes / 2 ** 20));
  const advised = `${Math.floor((limit * 0.6) / 2 ** 20)}MiB`;
  const owner = host.container ? 'its container' : 'its service or control group';
  return [
    {
      check: 'memory-limit',
      level: 'warning',
      node: name,
      value: limit,
      problem: `has its memory alarm at ${mebibytes(alarm)} MiB, but ${owner} may use only ${mebibytes(limit)} MiB: the kernel would kill it before the alarm`,
      advice: lines(
        `Raise that limit, or set vm_memory_high_watermark.absolute = ${advised} in its configuration.`,
        `To lower the alarm until its next restart: ${commandToType('set_vm_memory_high_watermark', ['absolute', advised], { node: name })}`,
      ),
    },
  ];
}

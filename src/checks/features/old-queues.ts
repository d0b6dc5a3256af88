// On 4.1 and 4.2, a quorum queue leaves the machine version of 3.13 only when all its replicas have reported a newer one.
// Once rabbitmq_4.0.0 is on, a queue that has not left it confirms and drops messages, and a consumer crashes it for good.

import type { FeatureFlag } from '../../api/feature-flags.ts';
import { requireConnection } from '../../cluster/tool-connection.ts';
import { CheckFailed, CliError, Interrupted } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { script } from '../../ssh/script.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { decodeObjectKey } from '../../text/object-key.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { joinQueueNames } from '../finding.ts';

/** A quorum queue that rabbitmq_4.0.0 would ruin. */
export interface OldQueue {
  readonly vhost: string;
  readonly name: string;
  /** The members that run no replica of it. The queue waits for them. */
  readonly missing: readonly string[];
}

export const riskyFlag = 'rabbitmq_4.0.0';

/** The flag of each later series depends on rabbitmq_4.0.0, so the broker enables that one first. */
export const enablesRiskyFlag = (name = ''): boolean => /^rabbitmq_4\.\d+\.0$/.test(name);

/** Whether the queues must be asked before these flags are enabled or advised. `version` is that of any node. */
export const mayHaveOldQueues = (flags: readonly FeatureFlag[], version: string | undefined): boolean =>
  flags.some(({ name, state }) => name === riskyFlag && state === 'disabled') &&
  (version === undefined || hasFeature(version, 'flag_can_ruin_old_queues'));

/** Asks about the whole cluster in one call of the node tool. Throws CheckFailed and the errors of `Node.tool`. */
export async function listOldQueues(node: ToolNode): Promise<readonly OldQueue[]> {
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', question], {
    quiet: true,
    deadline: 120_000,
  });
  requireConnection(node.name, { code, stderr });
  if (code !== 0 || !/^versions_asked$/m.test(stdout)) {
    throw new CheckFailed(`${node.name} does not report the versions of its quorum queues`, {
      node: node.name,
      hint: stderr.trim(),
    });
  }
  return [...stdout.matchAll(/^old (.+)$/gm)].map(([, line = '']) => {
    const [key = '', ...missing] = line.split(' ');
    return { ...decodeObjectKey(key), missing };
  });
}

const question = script('checks/features/scripts/old-queues.erl').replace(/\n\s*/g, ' ').trim();

/** Both are undefined if the flag is safe. */
export interface FlagRisk {
  /** The queues that the flag would ruin, and the remedy. */
  readonly obstacle?: string;
  /** What could not be checked, and why. */
  readonly unchecked?: string;
}

/** Asks the nodes in turn until one answers. Pass none if SSH must not be used. Throws only Interrupted. */
export async function judgeRiskyFlag(nodes: readonly ToolNode[]): Promise<FlagRisk> {
  let reason: string | undefined;
  for (const node of nodes) {
    try {
      const queues = await listOldQueues(node);
      return queues.length === 0 ? {} : { obstacle: obstacleText(queues, node.name) };
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      reason ??= error.message;
    }
  }
  return { unchecked: uncheckedText(reason) };
}

export const uncheckedText = (reason = 'HTTP does not show that'): string =>
  `Not checked whether a quorum queue still has the format of 3.13: ${reason}. A queue keeps that format if a replica was dead or removed during the upgrade, and ${riskyFlag} would ruin that queue.`;

/** `asked` is the node that has listed the queues. */
export function obstacleText(queues: readonly OldQueue[], asked: string): string {
  const missing = [...new Set(queues.flatMap((queue) => queue.missing))].toSorted();
  const mend = commandToType('eval', [mendExpression], { node: asked });
  return lines(
    `${riskyFlag} would ruin these quorum queues, which still have the format of 3.13: ${joinQueueNames(queues)}`,
    queues.some((queue) => queue.missing.length === 0) &&
      `Let their leaders update them, which interrupts no client:\n  ${mend}`,
    ...missing.map(
      (node) =>
        `A queue waits for its replica on ${node}, which does not run:\n  ${commandToType('repair-node', [node])}`,
    ),
  );
}

/**
 * A leader reconsiders the version only when a member reports its own, and the removal of the last old member causes no
 * report. This makes each leader report to itself; Ra still decides. A new leader would not do: it may have inherited
 * all reports. The message exists from 4.1 on, so send it only after `listOldQueues` has found a queue.
 */
export const mendExpression =
  '[gen_statem:cast(L, {info_rpc, L, 0, [machine_version]}) || Q <- rabbit_amqqueue:list_by_type(quorum), L <- [amqqueue:get_pid(Q)]], ok.';

import { errorWithHint } from '../../checks/message-parts.js';
import type { RunOptions } from '../run-options.js';
import type { StartOrder } from '../stopping/start-order.js';
import { noForce } from '../stopping/start-steps.js';
import type { Starting } from '../stopping/start-survey.js';
import { brokerFindings } from './reach.js';
import { type Check, findings, type RunFinding } from './verdict.js';

/** Checks for nodes about to be started, based only on their machines. */
export const startChecks = (nodes: readonly Starting[], order: StartOrder): Readonly<Record<string, Check>> => ({
  reach: (_, options) =>
    findings(
      'reach',
      nodes.flatMap((node) => reach(node, options)),
      'every machine is reached over SSH, and lets us be root',
    ),
  'last-down': () => findings('last-down', lastDown(nodes, order), orderText(order)),
  members: () => findings('members', unknownMembers(nodes), 'the members are known'),
  'stop-cluster': () => findings('stop-cluster', unfinished(order), 'what stopped it came to its end'),
});

/** With the operator's override, unreachable nodes are skipped and the others are started. */
function reach({ name, member, problem, probe }: Starting, options: RunOptions): readonly RunFinding[] {
  if (problem !== undefined) {
    return [{ level: 'blocker', node: name, message: errorWithHint(problem), override: 'unreached-node' }];
  }
  return brokerFindings({ name, machine: member.node.host.name, probe }, options);
}

/** No node can boot until one of the nodes that stopped last has booted. */
function lastDown(nodes: readonly Starting[], { khepri, last }: StartOrder): readonly RunFinding[] {
  const silent = nodes.filter(({ machine }) => machine === undefined).map(({ name }) => name);
  const others = nodes.map(({ name }) => name);
  if (khepri) {
    if (silent.length * 2 < nodes.length) return [];
    const message = `${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} not reached, and the others are no majority: with Khepri none of them comes up`;
    return [{ level: 'blocker', message }];
  }
  if (nodes.some(({ runs }) => runs)) return [];
  if (silent.length > 0 && !last.some((name) => !silent.includes(name))) {
    const message = `the node that stopped last may be ${silent.join(' or ')}, which is not reached: the others would wait for it in vain. Bring its machine back. ${noForce(silent)}`;
    return [{ level: 'blocker', message }];
  }
  if (last.length < 2) return [];
  const message = `${last.join(' and ')} each stopped as the last one: the cluster was apart. What was written on one side alone is lost when both come up again`;
  return [{ level: 'warning', message: `${message}. ${noForce(others)}` }];
}

function orderText({ khepri, together, last, by }: StartOrder): string {
  if (khepri)
    return 'metadata are in Khepri: the nodes are started side by side, for each waits for most of the others';
  if (together)
    return 'none stopped after all others, as with a power cut: they are started side by side, for each waits for the others';
  const source = {
    data: 'by what each wrote when it stopped',
    record: 'by what stop-cluster wrote',
    nobody: 'as nobody tells',
  }[by];
  return last.length === 0
    ? 'some run: the others find what they need'
    : `${last.join(', ')} stopped last and is started first, ${source}`;
}

/** With Khepri only, no file lists the members, so the nodes would wait in vain for a member that was not named. */
function unknownMembers(nodes: readonly Starting[]): readonly RunFinding[] {
  const areKnown = nodes.some(
    ({ runs, machine }) => runs || (machine?.members.length ?? 0) > 0 || machine?.record !== undefined,
  );
  if (areKnown) return [];
  const message = `nobody tells who the members are: these are the nodes that were named. Where there are more, name all of them in the config file`;
  return [{ level: 'warning', message }];
}

function unfinished({ record }: StartOrder): readonly RunFinding[] {
  if (record === undefined || record.done) return [];
  const message = `run ${record.run} of stop-cluster, by ${record.by}, begun ${record.begun}, has not come to its end: make sure that it is not at work`;
  return [{ level: 'warning', message }];
}

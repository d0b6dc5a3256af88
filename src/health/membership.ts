import { commandToType } from '../advice.js';
import { compareViews, type Disagreement } from '../operations/health/compare-views.js';
import { drainedNodes, viewsOf } from '../operations/health/views.js';
import type { Asked } from './ask-nodes.js';
import { firstNode } from './each-node.js';
import { type Finding, type Outcome, outcome, together } from './finding.js';
import { hangingAdvice, hangs } from './hanging.js';
import { membersOf } from './members-of.js';
import { reach } from './reach.js';

/** Compares the nodes' views to find membership conflicts and nodes that are down, partitioned or drained. */
export async function membership(asked: Asked): Promise<Outcome> {
  const members = membersOf(asked.nodes);
  const seen = asked.nodes.map(({ name, view }) => ({
    name,
    views: view && viewsOf(view),
    answers: view !== undefined,
  }));
  const compared = compareViews(seen, members);
  const odd = new Set(compared.flatMap(({ kind, node }) => (kind === 'members' ? [node] : [])));
  const found = compared.filter((one) => {
    if (one.kind === 'down') return members.includes(one.node);
    // Nodes that still list a reset node cannot see it, but that is not a network partition.
    return one.kind !== 'apart' || !(odd.has(one.node) || odd.has(one.from));
  });
  const drained = await maintenance(asked);
  const isOut = new Set([...found, ...drained.found].flatMap(({ node }) => node ?? []));
  const hanging = new Set(asked.nodes.filter(hangs).map(({ name }) => name));
  return together([
    outcome([...found.map((one) => findingOf(one, hanging)), ...strangers(asked, members)]),
    drained,
    reach(asked, members, isOut),
  ]);
}

function findingOf(found: Disagreement, hanging: ReadonlySet<string>): Finding {
  const { node } = found;
  switch (found.kind) {
    case 'members':
      return {
        ...{ check: 'members', level: 'critical', node, names: found.counts },
        message: `counts ${found.counts.join(', ')} as members, unlike the others`,
        advice: `To make it a member again: ${commandToType('add-node', [node])}\nTo have the others forget it: ${commandToType('remove-node', [node])}`,
      };
    case 'down':
      if (hanging.has(node)) {
        const message = 'is down, as the others see it, and hangs: its port takes connections and nothing answers';
        return { check: 'running', level: 'critical', node, message, advice: hangingAdvice(node) };
      }
      return {
        ...{ check: 'running', level: 'critical', node },
        message: 'is down',
        advice: `Start it: ${commandToType('start-node', [node])}\nIf it never comes back: ${commandToType('remove-node', [node])}`,
      };
    case 'apart':
      return {
        ...{ check: 'partitions', level: 'critical', node, names: [found.from] },
        message: `does not see ${found.from}: the cluster is partitioned`,
        advice: `Mend the network (port 25672, both ways) or the Erlang cookie. Which of the two it is: ${commandToType('doctor')}\nIf the nodes do not find each other then, restart one side: what it took in meanwhile is lost.`,
      };
  }
}

/** Finds nodes of the config file that are not members and do not answer. The comparison of views covers those that answer. */
const strangers = ({ nodes }: Asked, members: readonly string[]): readonly Finding[] =>
  nodes
    .filter(({ name, view }) => view === undefined && !members.includes(name) && members.length > 0)
    .map(({ name, problem }) => ({
      ...{ check: 'members', level: 'warning', node: name },
      message: `is named in the config file, but is no member, and does not answer: ${problem?.message ?? ''}`,
      advice: `Start it and make it a member: ${commandToType('add-node', [name])}\nOr take it out of the config file.`,
    }));

const maintenance = (asked: Asked): Promise<Outcome> =>
  firstNode(asked, 'maintenance', async ({ node, name, view }) =>
    [...(await drainedNodes({ node, name }, viewsOf(view)))].map((drained) => ({
      ...{ check: 'maintenance', level: 'warning', node: drained },
      message: 'is under maintenance: it takes no clients and leads no queue',
      advice: `When the work is done: ${commandToType('revive', [], { node: drained })}`,
    })),
  );

import { answering, membersOf, type NodeAnswers } from '../checks/facts/snapshot.ts';
import type { HealthFinding } from '../checks/finding.ts';
import { type GivenUp, readGivenUp } from '../cluster/stored-runs/given-up.ts';
import { givenUpParameter } from '../cluster/stored-runs/lock-record.ts';
import { hasBroker, type NodeFacts } from '../diagnosis/facts.ts';
import { givenUpBy, mayHaveOldData } from '../diagnosis/given-up.ts';
import { explanation } from '../diagnosis/incident.ts';
import { givenUp } from '../diagnosis/majority-texts.ts';
import { asUnknown } from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';
import { type RunUnderWay, runLines } from './current-run.ts';

/** Asks one node of each member list, because the nodes that were given up may run again and lack the record. */
export async function findGivenUp(nodes: readonly NodeAnswers[]): Promise<GivenUp | undefined> {
  const sides = new Map(
    answering(nodes)
      .toReversed()
      .map((one) => [membersOf([one]).join(), one]),
  );
  const records = await Promise.all(
    [...sides.values()].map(async (one) => {
      const members = membersOf([one]);
      // The check lock-out reads the same list, and reports that it could not.
      const record = await readGivenUp(one.node.api, members).catch(asUnknown);
      return (
        record && { ...record, nodes: record.nodes.filter((name) => record.areMembers || !members.includes(name)) }
      );
    }),
  );
  return records.find((record) => record !== undefined && record.nodes.length > 0);
}

/** Returns the record of a survivor that does not answer over HTTP, from its machine. */
export function givenUpOnMachines(facts: readonly NodeFacts[]): GivenUp | undefined {
  const survivor = facts.map((node) => givenUpBy(node, facts)).find((one) => one !== undefined);
  const nodes = facts.filter((node) => survivor && givenUpBy(node, [survivor])).map(({ name }) => name);
  return survivor && { survivor: survivor.name, nodes, areMembers: false };
}

interface Scene {
  readonly record: GivenUp | undefined;
  /** An unfinished `repair-node --gone`. */
  readonly repair: RunUnderWay | undefined;
  readonly facts: readonly NodeFacts[];
  /** The nodes that the config file or the members name. */
  readonly asked: readonly NodeAnswers[];
}

/** Replaces the findings about nodes that were given up, and any advice that would bring them back. */
export function withGivenUp(found: readonly HealthFinding[], scene: Scene): readonly HealthFinding[] {
  const { record, repair } = scene;
  const { nodes = [] } = record ?? {};
  const unfinished = unfinishedRepair(scene);
  const others = found
    .filter(({ node = '' }) => !nodes.includes(node))
    .map((finding) => {
      if (!['running', 'reach', 'quorum', 'metadata-store', 'leaders'].includes(finding.check)) return finding;
      if (unfinished !== undefined) return { ...finding, advice: unfinished };
      if (finding.check !== 'leaders' || record === undefined) return finding;
      return {
        ...finding,
        advice: `${finding.advice}\nDo not start ${nodes.join(' and ')}. If a queue needs their replicas, delete the queue and declare it again. These nodes must never rejoin with their data, because an old replica can overwrite the new queue.`,
      };
    });
  const stalled: readonly HealthFinding[] =
    unfinished === undefined || repair?.standing === 'at-work'
      ? []
      : [{ check: 'members', level: 'critical', problem: 'repair-node --gone has not finished', advice: unfinished }];
  return [...stalled, ...nodes.flatMap((name) => (record ? findingOf(name, record, scene) : [])), ...others];
}

function unfinishedRepair({ record, repair }: Scene): string | undefined {
  const warning = 'Do not start the lost nodes.';
  if (repair !== undefined) return lines(warning, ...runLines(repair));
  if (!record?.areMembers) return undefined;
  const again = commandToType('repair-node', [record.survivor], { gone: record.nodes.join() });
  return `${warning}\nTo continue the repair: ${commandToType('repair-node', ['resume'])}\nIf it was aborted: ${again}`;
}

function findingOf(name: string, { survivor }: GivenUp, { facts, asked }: Scene): readonly HealthFinding[] {
  const factsOf = (wanted: string) => facts.find((one) => one.name === wanted) ?? { name: wanted };
  const node = factsOf(name);
  const finding = { check: 'members', node: name, cause: 'given-up' } as const;
  if (!mayHaveOldData(node, factsOf(survivor))) {
    const add = commandToType('add-node', [name], { node: survivor, 'with-replicas': true, 'sync-cookie': true });
    const forget = commandToType('clear_global_parameter', [givenUpParameter], { node: survivor });
    const advice = `To make it a member: ${add}\nOr remove it from the config file. When none of the lost nodes has its old data any more, delete rabbitctl's record of them: ${forget}`;
    return [
      { ...finding, level: 'warning', problem: 'was given up, and its machine no longer has the old data', advice },
    ];
  }
  // A machine that stays silent is what the operator expects.
  if (!hasBroker(node) && node.machine === undefined && !asked.some((one) => one.name === name)) return [];
  const incident = givenUp(node, survivor);
  return [
    {
      ...finding,
      level: hasBroker(node) ? 'critical' : 'warning',
      problem: incident.problem,
      advice: explanation(incident),
    },
  ];
}

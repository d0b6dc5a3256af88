import { askNodesVia } from '../../checks/facts/snapshot.ts';
import { groupByMessage, mergeOutcomes } from '../../checks/finding.ts';
import { takeInventory } from '../../checks/inventory/inventory.ts';
import { checkFederation, checkShovels } from '../../checks/inventory/links.ts';
import { asBlocker, notChecked } from '../../checks/preflight/verdict.ts';
import type { Engine } from '../engine/engine.ts';
import { verdictEvent } from '../records/event.ts';

/**
 * Warns about what is declared and does not run, or runs and is not declared. It never pauses: the fault may be older
 * than the run, and the lock of a paused run would hinder its remedy. The nodes that the run leaves `drained` are not
 * asked.
 */
export async function reportInventory(engine: Engine, drained: readonly string[] = []): Promise<void> {
  const { clock, signal, stopwatch, members, outsiders } = engine;
  const sleep = (ms: number) => clock.sleep(ms, signal);
  const look = async () => {
    const nodes = await askNodesVia(
      members.map(({ node }) => node),
      undefined,
    );
    const listed = new Set(
      nodes.flatMap(({ view = [] }) => view.flatMap(({ name, running }) => (running ? name : []))),
    );
    const asked = [...members, ...outsiders.filter(({ name }) => listed.has(name))];
    const [onNodes, ...links] = await Promise.all([
      takeInventory(asked.filter(({ name }) => !drained.includes(name))),
      checkShovels({ nodes, sleep }),
      checkFederation({ nodes, sleep }),
    ]);
    return { found: mergeOutcomes([onNodes, ...links]).found, unread: onNodes.notChecked };
  };
  let { found, unread } = await look();
  // After a restart, links and the replicas of streams return by themselves.
  for (let attempt = 1; attempt < 4 && found.length > 0; attempt += 1) {
    engine.emit({ event: 'waiting', state: 'verify', reason: [found[0]?.node, found[0]?.problem].join(' ').trim() });
    await stopwatch.waiting(() => sleep(5000));
    ({ found, unread } = await look());
  }
  for (const finding of found) engine.emit(verdictEvent({ ...asBlocker(finding), check: 'verify', level: 'warning' }));
  for (const { said } of groupByMessage(unread, ({ reason }) => reason))
    engine.emit(
      verdictEvent({ check: 'verify', ...notChecked(`whether all queues and replicas run: ${said.reason}`) }),
    );
}

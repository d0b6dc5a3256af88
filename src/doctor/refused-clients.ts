import { listVhosts } from '../api/vhosts.ts';
import { withPresentState } from '../checks/applications/present-state.ts';
import { listLogFiles, readClientLog } from '../checks/applications/read-refusals.ts';
import { continuesAfter, lastTime, mergeRefusals, type Refusal, refusalsText } from '../checks/applications/refusal.ts';
import { refusalAdvice } from '../checks/applications/refusal-advice.ts';
import { type DoctorItem, failure, ok, warning } from '../checks/doctor-item.ts';
import { askEach, withoutResult } from '../checks/facts/node-queries.ts';
import type { Node } from '../cluster/cluster.ts';
import { asUnknown } from '../errors.ts';
import { commandToType, lines, throughNodeTool } from '../text/advice.ts';
import { judgeDisconnects } from './lost-connections.ts';
import { missingAccessAdvice } from './missing-access.ts';
import { judgeTimeouts } from './slow-consumers.ts';

/** Searches a node's log for clients that it refuses or throws out. Over HTTP, the node says where its log is. */
export async function checkRefusedClients(node: Node, answersHttp: boolean): Promise<readonly DoctorItem[]> {
  const api = answersHttp ? node.api : undefined;
  const files = api && (await listLogFiles(api).catch(asUnknown));
  const now = Date.now();
  const { found, unchecked } = await askEach([node], async () => {
    const { refusals, timeouts, disconnects } = await readClientLog(node, files?.get(node.name) ?? [], now);
    const vhosts = api && refusals.length > 0 ? await listVhosts(api, ['name']).catch(asUnknown) : undefined;
    const names = vhosts?.flatMap(({ name }) => name ?? []);
    const checked = await withPresentState(node, mergeRefusals(refusals), now - 300_000);
    return [
      throughNodeTool(answersHttp ? undefined : node.name, () => judgeRefusals(node.name, checked, now, names)),
      ...(await judgeTimeouts(timeouts, api, now)),
      ...judgeDisconnects(node.name, disconnects, now),
    ];
  });
  return [...found, ...unchecked.map(({ error }) => withoutResult('clients', error))];
}

/** Refused logins are only a warning, because anyone who reaches the port can cause them. */
export function judgeRefusals(
  node: string,
  refusals: readonly Refusal[],
  now: number,
  vhosts?: readonly string[],
): DoctorItem {
  const since = now - 300_000;
  const lasting = refusals.filter((refusal) => continuesAfter(refusal, since));
  // A client may give up after a few quick attempts.
  const repeated = refusals.filter((one) => lasting.includes(one) || one.times.filter((at) => at > since).length >= 5);
  if (repeated.length === 0) return ok('clients', 'no repeated refusals in the last 5 minutes');
  const current = lasting.filter((refusal) => !refusal.mayPass && lastTime(refusal) > now - 30_000);
  // Only the first few get a line, and the operator asks about the latest.
  const latestFirst = (some: readonly Refusal[]) => some.toSorted((one, other) => lastTime(other) - lastTime(one));
  const shown = [...new Set([...latestFirst(current), ...latestFirst(repeated)])];
  const seconds = Math.max(0, Math.round((now - Math.max(...shown.map(lastTime))) / 1000));
  const problem = `refused repeatedly, last ${seconds} s ago\n${refusalsText(shown)}`;
  const access = new Map(
    shown
      .slice(0, 5)
      .flatMap(missingAccessAdvice)
      .map((remedy) => [remedy, remedy]),
  );
  const advice = lines(
    ...refusalAdvice(shown, vhosts),
    ...access.values(),
    `See more: ${commandToType('log_tail', [], { node })}`,
  );
  return (current.length > 0 ? failure : warning)('clients', problem, advice);
}

import { commandToType, lines, say } from '../advice.js';
import { listLogFiles, readRefusals } from '../checks/applications/read-refusals.js';
import { continuesAfter, lastTime, mergeRefusals, type Refusal, refusalsText } from '../checks/applications/refusal.js';
import { refusalAdvice } from '../checks/applications/refusal-advice.js';
import { attempt, type Diagnosis, failure, ok, skipped, warning } from '../checks/diagnosis.js';
import type { Node } from '../cluster/cluster.js';
import { asUnknown } from '../errors.js';

/** Searches a node's log for clients that it refuses. Over HTTP, the node says where its log is. */
export async function checkRefusedClients(node: Node, answersHttp: boolean): Promise<Diagnosis> {
  const files = answersHttp ? await listLogFiles(node.api).catch(asUnknown) : undefined;
  const now = Date.now();
  const { item, error } = await attempt(
    'clients',
    () => readRefusals(node, files?.get(node.name) ?? [], now),
    (refusals) => judgeRefusals(node.name, mergeRefusals(refusals), now),
  );
  return error === undefined ? item : skipped('clients', `not checked: ${error.message}`);
}

/** Refused logins are only a warning, because anyone who reaches the port can cause them. */
export function judgeRefusals(node: string, refusals: readonly Refusal[], now: number): Diagnosis {
  const since = now - 300_000;
  const repeated = refusals.filter((refusal) => continuesAfter(refusal, since));
  if (repeated.length === 0) return ok('clients', 'no repeated refusals in the last 5 minutes');
  const current = repeated.filter((refusal) => !refusal.mayPass && lastTime(refusal) > now - 30_000);
  const shown = [...new Set([...current, ...repeated])];
  const seconds = Math.max(0, Math.round((now - Math.max(...shown.map(lastTime))) / 1000));
  const problem = `refused repeatedly, last ${seconds} s ago\n${refusalsText(shown)}`;
  const advice = lines(...refusalAdvice(shown), say`See more: ${commandToType('log_tail', [], { node })}`);
  return (current.length > 0 ? failure : warning)('clients', problem, advice);
}

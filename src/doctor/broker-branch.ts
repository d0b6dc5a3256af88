import { listNodes } from '../api/nodes.ts';
import { getListeners } from '../api/overview.ts';
import { type Branch, type DoctorItem, failure, ok, skipped, warning } from '../checks/doctor-item.ts';
import { askEach, type NamedNode, withoutResult } from '../checks/facts/node-queries.ts';
import { reachTlsListeners } from '../checks/facts/tls-listeners.ts';
import type { HealthFinding } from '../checks/finding.ts';
import { withDiskUse } from '../checks/machine/disk-use.ts';
import { checkMemoryLimit } from '../checks/machine/memory-limit.ts';
import { judgeBrokenListeners } from '../checks/nodes/broken-listeners.ts';
import { alarmFinding, clusterAlarms } from '../checks/nodes/resources.ts';
import { checkReportedVhosts, checkVhosts } from '../checks/nodes/vhosts.ts';
import type { Node } from '../cluster/cluster.ts';
import { figuresByTool } from '../status/node-figures.ts';

/** Who answers at a node's API: the node itself, any member, or none. */
export type HttpRoute = 'own' | 'shared' | 'none';

/** Looks for what keeps a running broker from serving: an alarm on any member, or a virtual host that is down. */
export async function checkBroker(node: Node, route: HttpRoute): Promise<Branch> {
  const check = async (name: string, passed: string, ask: typeof checkVhosts): Promise<readonly DoctorItem[]> => {
    if (route === 'none') return [skipped(name, 'not checked: this needs the HTTP API')];
    const { found, unchecked } = await askEach([{ name: node.name, node }], ask);
    const items = [
      ...found.map(({ problem, advice }) => failure(name, problem, advice)),
      ...unchecked.map(({ error }) => withoutResult(name, error)),
    ];
    return items.length > 0 ? items : [ok(name, passed)];
  };
  const items = await Promise.all([
    check('alarms', 'none in the cluster', findAlarms),
    check('vhosts', 'all are running', route === 'own' ? checkVhosts : checkReportedVhosts),
  ]);
  return { title: 'its broker', items: items.flat() };
}

/** Shakes hands with the node's TLS listeners. Without any, it returns no item. */
export async function checkTlsListeners(node: Node, asksNode: boolean): Promise<readonly DoctorItem[]> {
  const name = 'TLS listeners';
  const { found, unchecked } = await askEach([{ name: node.name, node }], async (member) => {
    const overview = { listeners: await getListeners(node.api) };
    const { reached, broken, gaps } = await reachTlsListeners({ ...member, overview });
    const findings = await judgeBrokenListeners(member, broken, asksNode);
    return [
      ...findings.map(({ level, problem, advice }) =>
        (level === 'critical' ? failure : warning)(name, problem, advice),
      ),
      ...(reached.length > 0
        ? [ok(name, `a certificate is served at ${reached.map(({ label }) => label).join(', ')}`)]
        : []),
      ...gaps.map((reason) => skipped(name, `not checked: ${reason}`)),
    ];
  });
  return [...found, ...unchecked.map(({ error }) => withoutResult(name, error))];
}

/** Checks that the memory alarm comes before the kernel kills the broker. */
export async function checkAlarmThreshold(node: Node, answersHttp: boolean): Promise<DoctorItem> {
  const { name } = node;
  const { found, unchecked } = await askEach([{ name, node }], async (member) => {
    const rows = answersHttp ? await listNodes(node.api, ['name', 'mem_limit', 'os_pid']) : [];
    const row = rows.find((one) => one.name === name && one.mem_limit !== undefined);
    return checkMemoryLimit(member, row ?? (await figuresByTool(node)));
  });
  const [[finding], [unknown]] = [found, unchecked];
  if (unknown !== undefined) return withoutResult('memory-limit', unknown.error);
  if (finding !== undefined) return warning('memory-limit', `the node ${finding.problem}`, finding.advice);
  return ok('memory-limit', 'no limit of the kernel is below the memory alarm');
}

async function findAlarms(member: NamedNode): Promise<readonly HealthFinding[]> {
  const found = (await clusterAlarms(member)).map(alarmFinding);
  return Promise.all(found.map((one) => withDiskUse({ ...one, problem: `${one.node} ${one.problem}` }, [member])));
}

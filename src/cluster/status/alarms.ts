import { checkAlarms } from '../../api/health.js';
import type { ManagementApi } from '../../api/management-api.js';
import { listNodes } from '../../api/nodes.js';
import { NotFound, NotOverHttp } from '../../errors.js';
import type { Alarm } from './cluster-status.js';

/**
 * Returns all alarms of the cluster from the health check, which also covers file descriptors. Before 3.8.10, uses
 * /api/nodes instead. Throws CheckFailed if the check fails without naming an alarm, and NotOverHttp if a node reports
 * no alarm state, unless `allowUnknown` is set.
 */
export async function getAlarms(api: ManagementApi, { allowUnknown = false } = {}): Promise<readonly Alarm[]> {
  try {
    return (await checkAlarms(api)).map(({ node = '', resource }) => ({
      node: String(node),
      resource: resources[String(resource)] ?? 'file_descriptors',
    }));
  } catch (error) {
    if (!(error instanceof NotFound)) throw error;
    const nodes = await listNodes(api, ['name', 'running', 'mem_alarm', 'disk_free_alarm']);
    const silent = nodes.find(
      ({ running, mem_alarm, disk_free_alarm }) => running && !(isReported(mem_alarm) && isReported(disk_free_alarm)),
    );
    // A node without statistics reports no alarms even if it has some.
    if (silent !== undefined && !allowUnknown)
      throw new NotOverHttp(`${silent.name} does not report its alarms over HTTP`);
    return nodes.flatMap(({ name = '', mem_alarm, disk_free_alarm }) => [
      ...(mem_alarm === true ? [{ node: name, resource: 'memory' as const }] : []),
      ...(disk_free_alarm === true ? [{ node: name, resource: 'disk' as const }] : []),
    ]);
  }
}

/** The health check's resource names (seen on 4.0.5). */
const resources: Readonly<Record<string, Alarm['resource']>> = { memory: 'memory', disk: 'disk', 'disk space': 'disk' };

const isReported = (alarm: unknown): boolean => typeof alarm === 'boolean';

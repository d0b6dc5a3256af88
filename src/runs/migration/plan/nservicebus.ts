// From version 10, NServiceBus's transport reads the delivery limit of its queue at each start, and refuses to start
// unless it can lift that limit, or the limit has the one value that it would set itself.

import { connectionItems } from '../../../api/connections.ts';
import type { ManagementApi } from '../../../api/management-api.ts';
import { asRecord } from '../../../api/shapes.ts';
import { joinNames } from '../../../checks/finding.ts';
import type { RunFinding } from '../../../checks/preflight/verdict.ts';
import { highDeliveryLimit } from '../../../run-options/conversion.ts';
import { compareVersions } from '../../../versions/capabilities.ts';
import { nServiceBus } from '../../../versions/nservicebus.ts';
import { about } from '../../vhosts/findings.ts';
import type { VhostSurvey } from './survey.ts';
import { convertedQueues, type PlannedQueue, type VhostPlan } from './vhost-plan.ts';

/** A connection of an endpoint, with the version of its transport. */
export interface Endpoint {
  readonly vhost: string;
  readonly name: string;
  readonly version: string;
}

/** Needs the statistics. Throws API errors. */
export async function listEndpoints(api: ManagementApi, only?: string): Promise<readonly Endpoint[]> {
  const found: Endpoint[] = [];
  for await (const connections of connectionItems(api, ['vhost', 'client_properties'], only))
    for (const { vhost = '', client_properties: properties } of connections) {
      const { endpoint_name: name, 'nservicebus.rabbitmq_version': version } = asRecord(properties);
      if (typeof name === 'string' && /^\d/.test(String(version)))
        found.push({ vhost, name, version: String(version) });
    }
  return found;
}

/** Blocks for connected endpoints that would not start again, and warns if only the delay queues show the library. */
export function endpointFindings({ endpoints = [], queues }: VhostSurvey, plan: VhostPlan): readonly RunFinding[] {
  const converted = convertedQueues(plan);
  const refusing = endpoints.filter(({ name, version }) =>
    converted.some((queue) => queue.name === name && refuses(version, queue)),
  );
  const isUnseen = endpoints.length === 0 && queues.some(({ name = '' }) => name.startsWith('nsb.'));
  const doubtful = isUnseen ? converted.filter((queue) => refuses(nServiceBus.checksLimit, queue)) : [];
  const advice = `NServiceBus.RabbitMQ ${nServiceBus.acceptsHighLimit} and later accept the limit ${highDeliveryLimit}, and no other. Earlier ones from ${nServiceBus.checksLimit} need a queue without a policy: update them, or give --delivery-limit default.`;
  const versions = joinNames([...new Set(refusing.map(({ version }) => version))]);
  return [
    ...about(
      'blocker',
      refusing,
      `endpoints of NServiceBus.RabbitMQ ${versions} will refuse to start again, because of the policy or delivery limit of their queues`,
      advice,
    ).map((found): RunFinding => ({ ...found, override: 'refused-clients' })),
    ...about(
      'warning',
      doubtful,
      'NServiceBus has queues here, and its version is unknown. An endpoint may refuse to start again, because of the policy or delivery limit of',
      advice,
    ),
  ];
}

/** Without a limit, a policy keeps the endpoint from adding its own once the broker has a default limit. */
function refuses(version: string, { arguments: args, after }: PlannedQueue): boolean {
  if (compareVersions(version, nServiceBus.checksLimit) < 0) return false;
  const limit = args['x-delivery-limit'] ?? after.definition['delivery-limit'];
  if (limit === undefined) return after.policy !== undefined;
  return Number(limit) !== (compareVersions(version, nServiceBus.acceptsHighLimit) < 0 ? -1 : highDeliveryLimit);
}

import { channelItems } from '../../api/connections.js';
import { asRecord } from '../../api/shapes.js';
import { statisticsOff } from '../../checks/missing-data.js';
import { clientChangesBetween, findAffectedClients } from '../../checks/preflight/clients.js';
import { entersSpan } from '../../checks/tables/upgrade-path.js';
import { deniedSince } from '../../checks/tables/version-requirements.js';
import { hasFeature } from '../../cluster/capabilities.js';
import { counted } from '../../format/prose.js';
import type { Facts } from './facts.js';
import { type Outcome, orPassed, type Subject, unknown } from './report.js';

/** Finds the connected clients that the target refuses or treats differently. */
export async function clients({ api, from, to, hasStatistics }: Facts): Promise<readonly Outcome[]> {
  if (!hasStatistics) return [unknown('clients', `${statisticsOff}, so the server describes no client`)];
  const changes = clientChangesBetween(from, to);
  if (changes.length === 0) return [];
  const { groups, undescribed } = await findAffectedClients(api, changes);
  const found = groups
    .filter(({ names }) => names.size > 0)
    .map(
      ({ problem, refuses, names }): Outcome => ({
        check: 'clients',
        level: refuses ? 'blocker' : 'warning',
        message: problem,
        objects: clientSubjects([...names]),
      }),
    );
  if (undescribed > 0)
    found.push(unknown('clients', `the server has no details on ${counted(undescribed, 'connection')}`));
  return orPassed('clients', found);
}

/** Never passes: newer versions do not report a global prefetch, and older ones only while it is in force. */
export async function globalPrefetch({ api, from, to, hasStatistics }: Facts): Promise<readonly Outcome[]> {
  const denial = deniedSince.global_qos;
  if (denial === undefined || !entersSpan(denial, from, to)) return [];
  const names: string[] = [];
  if (hasStatistics && hasFeature(from, 'global_prefetch_of_channel')) {
    for await (const channels of channelItems(api, ['name', 'user', 'connection_details', 'global_prefetch_count'])) {
      for (const { name, user, connection_details: connection, global_prefetch_count: count } of channels)
        if (Number(count) > 0) names.push(`${user} from ${asRecord(connection).peer_host ?? name}`);
    }
  }
  const message = `${to} applies a global prefetch to each consumer instead of the channel`;
  if (names.length === 0) return [unknown('global_qos', `${message}, and only the logs show every use`)];
  const advice = 'These clients keep working, but can hold more messages. Set the prefetch for each consumer.';
  return [{ check: 'global_qos', level: 'warning', message, objects: clientSubjects(names), advice }];
}

export const clientSubjects = (names: readonly string[]): readonly Subject[] =>
  [...new Set(names)].map((name) => ({ kind: 'client', name }));

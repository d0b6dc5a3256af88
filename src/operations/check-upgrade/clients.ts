import { channelItems } from '../../api/connections.ts';
import { asRecord } from '../../api/shapes.ts';
import { statisticsOff } from '../../checks/facts/missing-data.ts';
import type { Subject } from '../../checks/finding.ts';
import { prefetchChoices } from '../../checks/preflight/global-prefetch.ts';
import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import {
  clientChangesBetween,
  findAffectedClients,
  oldAddressClients,
  oldAddressesText,
} from '../../checks/upgrade/clients.ts';
import { becomesDenied, levelOfUse, prefetchText } from '../../checks/upgrade/deprecations.ts';
import { finding } from '../../checks/upgrade/findings.ts';
import { findUnconfirmedPublishers } from '../../checks/upgrade/unconfirmed-publishers.ts';
import { CheckFailed } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { permitKey } from '../../versions/config-settings.ts';
import type { Facts } from './facts.ts';
import { needsAllNodes, orPassed, unknown } from './report.ts';

/** Finds the connected clients that the target refuses or treats differently. */
export const clients = needsAllNodes(async ({ api, from, to, hasStatistics }) => {
  if (!hasStatistics) return [unknown('clients', `${statisticsOff}, so the server describes no client`)];
  const changes = clientChangesBetween(from, to);
  if (changes.length === 0) return [];
  const { groups, undescribed } = await findAffectedClients(api, changes);
  const found = groups
    .filter(({ names }) => names.size > 0)
    .map(({ level, problem, advice, names }) => ({
      ...finding(level, problem, advice, ': '),
      objects: clientSubjects([...names]),
    }));
  const gap = unknown('clients', `the server has no details on ${counted(undescribed, 'connection')}`);
  return orPassed('clients', undescribed > 0 ? [...found, gap] : found);
});

/** Only a warning: the loss comes with any restart, and not with the new version. */
export async function confirms({ api }: Facts): Promise<readonly Verdict[]> {
  try {
    return (await findUnconfirmedPublishers(api)).map((found) => ({ ...found, check: 'confirms' }));
  } catch (error) {
    if (!(error instanceof CheckFailed)) throw error;
    return [unknown('confirms', `whether clients publish without confirms: ${error.message}`)];
  }
}

/** Never passes: newer versions do not report a global prefetch, and older ones only while it is in force. */
export async function globalPrefetch({ api, from, to, hasStatistics, permitted }: Facts): Promise<readonly Verdict[]> {
  const check = 'global_qos';
  if (!becomesDenied(check, { from, to })) return [];
  const names: string[] = [];
  if (hasStatistics && hasFeature(from, 'global_prefetch_of_channel')) {
    for await (const channels of channelItems(api, ['name', 'user', 'connection_details', 'global_prefetch_count'])) {
      for (const { name, user, connection_details: connection, global_prefetch_count: count } of channels)
        if (Number(count) > 0) names.push(`${user} from ${asRecord(connection).peer_host ?? name}`);
    }
  }
  const problem = prefetchText(to);
  if (names.length === 0) return [unknown(check, `${problem}, and only the logs show every use`)];
  // A denial refuses no client, and HTTP does not show whether the nodes have chosen it, so this cannot block.
  const objects = clientSubjects(names);
  if (!permitted.includes(check)) return [{ check, level: 'warning', problem, objects, advice: prefetchChoices }];
  const kept = `global prefetch works in ${to} only while ${permitKey(check)} is true, and only on classic queues`;
  return [{ check, level: 'warning', problem: kept, objects }];
}

/** Never passes: a client that is absent, or connected to RabbitMQ 4, shows its addresses only in the logs. */
export async function oldAddresses({ api, from, to, permitted }: Facts): Promise<readonly Verdict[]> {
  const check = 'amqp_address_v1';
  if (!becomesDenied(check, { from, to })) return [];
  const objects = clientSubjects(await oldAddressClients(api, from));
  if (objects.length === 0) return [onlyLogged(check, to)];
  const level = levelOfUse(check, permitted.includes(check));
  if (level === 'warning') {
    const problem = `${oldAddressesText}, which work in ${to} only while ${permitKey(check)} is true`;
    return [{ check, level, problem, objects }];
  }
  const advice = `Change the applications on 4.2, which also has /queues/NAME.\n${permitAdvice(check)}`;
  return [{ check, level, problem: `${oldAddressesText}, which ${to} denies`, objects, advice }];
}

export const onlyLogged = (feature: RunCheckName, to: string): Verdict =>
  unknown(feature, `${to} denies this feature of AMQP 1.0, and only the logs show its use`);

export const permitAdvice = (feature: string): string =>
  `Or have ${permitKey(feature)} = true set on every node, and add --permitted ${feature} to this check.`;

export const clientSubjects = (names: readonly string[]): readonly Subject[] =>
  [...new Set(names)].map((name) => ({ kind: 'client', name }));

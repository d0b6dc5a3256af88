import { listFederationLinks } from '../../api/links.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listNodes } from '../../api/nodes.ts';
import { getOverview } from '../../api/overview.ts';
import { getGlobalParameter } from '../../api/parameters.ts';
import { listPolicies, type Policy } from '../../api/policies.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { hiddenVhostsGap } from '../../cluster/visibility.ts';
import { asUnknown, CliError } from '../../errors.ts';
import { cleanupKey, type ExchangeLink, listExchangeLinks } from '../../queues/rules/exchange-links.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { andMore } from '../../text/first-few.ts';
import { joinNames, queueName, type Subject } from '../finding.ts';
import { notChecked, type RunFinding, toVerdicts, uncheckedBlocker, type Verdict } from './verdict.ts';

/** Blocks if a federated exchange would lose messages when the links on these nodes end. */
export async function federation(api: ManagementApi, stopped: readonly QueryableMember[]): Promise<readonly Verdict[]> {
  if (stopped.length === 0) return [];
  const orError = (error: CliError) => asUnknown(error) ?? error;
  const policies = await listPolicies(api).catch(orError);
  // Nodes are also stopped and repaired while HTTP is down, and most clusters have no federation.
  if (policies instanceof CliError) return toVerdicts('federation', [notChecked(policies.message)], '');
  const found = await findLinkLoss(api, policies, stopped).catch(orError);
  const blockers = found instanceof CliError ? [uncheckedBlocker(found)] : found;
  const gap = blockers.length === 0 ? await hiddenVhostsGap(api).catch(orError) : undefined;
  if (gap !== undefined) return toVerdicts('federation', [notChecked(gap.message)], '');
  return blockers.map((blocker) => ({ check: 'federation', ...blocker, override: 'federation-loss' }));
}

/** Returns at most one blocker, with all remedies. Throws API errors. */
export async function findLinkLoss(
  api: ManagementApi,
  policies: readonly Policy[],
  stopped: readonly QueryableMember[] | 'all',
): Promise<readonly RunFinding[]> {
  const links = await listExchangeLinks(api, policies);
  if (links.length === 0) return [];
  const [nodes, name] = await Promise.all([
    listNodes(api, ['name', 'running']),
    getGlobalParameter(api, 'cluster_name'),
  ]);
  // Without a cluster name, each node writes its own into the name of the upstream queue.
  const needsName = name === undefined && nodes.length > 1;
  const unsafe = links.filter(({ keepsQueue }) => needsName || !keepsQueue);
  if (unsafe.length === 0) return [];
  const isDown = (member: QueryableMember) => nodes.some((one) => one.name === member.name && one.running === false);
  const ending =
    stopped === 'all' ? [unsafe] : await Promise.all(stopped.map((member) => linksOn(member, unsafe, isDown(member))));
  const exposed = [...new Set(ending.flat())];
  if (exposed.length === 0) return [];

  const deleting = links.filter(({ keepsQueue }) => !keepsQueue);
  const causes = [
    ...(deleting.length > 0 ? ['a federation link deletes its upstream queue when its node stops'] : []),
    ...(needsName
      ? ['without a cluster name, a link that moves to another node leaves its upstream queue behind']
      : []),
  ];
  const exchanges = new Map(exposed.map((link) => [queueName(link.vhost, link.exchange), link]));
  // The name comes first: a link that already keeps its queue would leave the one with the old name behind.
  const newName = needsName && ((await getOverview(api, ['cluster_name'])).cluster_name ?? 'NAME');
  const advice = lines(
    'These commands prevent that, but they restart the links, which discards the messages in their upstream queues ("federation: …"). Pause the publishers, wait until those queues are empty, and type the commands in this order:',
    newName && `  ${commandToType('set_cluster_name', [newName])}`,
    ...modeRemedies(deleting),
    needsName &&
      deleting.length < links.length &&
      'Then delete the queues with an old name of this cluster on the upstream brokers, or they grow without end.',
  );
  return [
    {
      level: 'blocker',
      problem: `${causes.join('; ')}. These federated exchanges would lose messages: ${joinNames([...exchanges.keys()])}`,
      objects: [...exchanges.values()].map(
        ({ vhost, exchange }): Subject => ({ kind: 'exchange', vhost, name: exchange }),
      ),
      advice,
    },
  ];
}

/** Selects the links that may run on a node. Only rabbitmq_federation_management tells which do. */
async function linksOn({ name, node }: QueryableMember, links: readonly ExchangeLink[], isReportedDown: boolean) {
  // The node itself is asked, because it also runs links when it is cut off from its peers.
  const overview = await getOverview(node.api, ['exchange_types']).catch(asUnknown);
  if (overview === undefined) return isReportedDown ? [] : links;
  if (overview.exchange_types?.every((type) => type.name !== 'x-federation-upstream')) return [];
  const listed = await listFederationLinks(node.api).catch(asUnknown);
  if (listed === undefined) return links;
  const keyOf = (link: Readonly<Record<string, unknown>>) => JSON.stringify([link.vhost, link.exchange, link.upstream]);
  const here = new Set(listed.filter((link) => link.node === name).map(keyOf));
  return links.filter((link) => here.has(keyOf({ ...link })));
}

const mostRemedies = 20;

/** One line for each upstream of links that delete their queue. */
function modeRemedies(deleting: readonly ExchangeLink[]): readonly string[] {
  const remedies = deleting.map(({ vhost, upstream, modeFromSet }) =>
    modeFromSet === undefined
      ? `  ${commandToType('declare_upstream', [upstream], { vhost, 'resource-cleanup-mode': 'never' })}`
      : `  In the upstream set ${queueName(vhost, modeFromSet)}, change ${cleanupKey} to never with set_parameter.`,
  );
  const distinct = [...new Map(remedies.map((remedy) => [remedy, remedy])).values()];
  return [
    ...distinct.slice(0, mostRemedies),
    ...andMore(distinct.length - mostRemedies, '  ', ', which the next plan lists'),
  ];
}

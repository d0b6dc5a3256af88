import type { ManagementApi } from '../../api/management-api.ts';
import { listPolicies } from '../../api/policies.ts';
import { listQueues } from '../../api/queues.ts';
import { queueSubjects } from '../../checks/finding.ts';
import { findLinkLoss } from '../../checks/preflight/federation.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import { becomesDenied } from '../../checks/upgrade/deprecations.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { gainsFeature } from '../../versions/capabilities.ts';
import { defaultLimitText, planRetries } from '../rolling-upgrade/keep-retries.ts';
import { clients, confirms, globalPrefetch, oldAddresses, onlyLogged } from './clients.ts';
import { flags, khepri, nodes, path, plugins, ramNodes } from './cluster.ts';
import { definitions } from './definitions.ts';
import { type Facts, readFacts } from './facts.ts';
import { mirroring } from './mirroring.ts';
import { orPassed, type Report, toReport, unknown } from './report.ts';

/**
 * Checks every hop to `target`, a version or a series, with requests that any node can answer. `permitted` names the
 * deprecated features that the target will permit. Throws TagNeeded and API errors, so a failed read never passes.
 */
export async function checkUpgrade(api: ManagementApi, target: string, permitted: readonly string[]): Promise<Report> {
  const facts = await readFacts(api, target, permitted);
  const verdicts = await Promise.all(checks.map((check) => check(facts)));
  return toReport(facts, verdicts.flat());
}

/** In the order of the report: the changes to applications come first. */
const checks = [
  definitions,
  clients,
  oldAddresses,
  globalPrefetch,
  confirms,
  mirroring,
  path,
  retries,
  flags,
  khepri,
  plugins,
  federation,
  ramNodes,
  nodes,
  beyondHttp,
];

async function retries({ api, from, to }: Facts): Promise<readonly Verdict[]> {
  if (!gainsFeature(from, to, 'default_delivery_limit')) return [];
  const all = await listQueues(api, undefined, ['type', 'arguments', 'policy', 'operator_policy']);
  const { queues, blockers } = await planRetries(api, all, from);
  if (queues.length === 0 || blockers.length > 0) return orPassed('delivery-limit', blockers);
  const problem = `${defaultLimitText}, and these queues have no delivery limit of their own`;
  const advice = `rolling-upgrade raises their limit to ${highDeliveryLimit}. If you upgrade with another tool, first give their policies the key delivery-limit.`;
  return orPassed('delivery-limit', [{ level: 'warning', problem, objects: queueSubjects(queues), advice }]);
}

/** Only a warning: the loss comes with any restart, and not with the new version. */
async function federation({ api }: Facts): Promise<readonly Verdict[]> {
  const found = await findLinkLoss(api, await listPolicies(api), 'all');
  return found.map((finding) => ({ ...finding, check: 'federation', level: 'warning' }));
}

function beyondHttp({ from, to }: Facts): readonly Verdict[] {
  const size =
    'the default max_message_size falls from 128 MiB to 16 MiB in 4.0, and HTTP does not show the largest message. rolling-upgrade keeps the old limit';
  return [
    ...(becomesDenied('amqp_filter_set_bug', { from, to }) ? [onlyLogged('amqp_filter_set_bug', to)] : []),
    ...(gainsFeature(from, to, 'message_limit_of_16_mib') ? [unknown('message-size', size)] : []),
    unknown('absent-clients', 'clients that are not connected now, such as nightly jobs, and their temporary queues'),
    unknown('config', 'the configuration files, boot definitions and third-party plugins of the nodes'),
    unknown('machines', 'Erlang, packages and disk space'),
  ];
}

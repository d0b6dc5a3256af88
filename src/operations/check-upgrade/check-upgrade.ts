import type { ManagementApi } from '../../api/management-api.js';
import { listPolicies } from '../../api/policies.js';
import { findLinkLoss } from '../../checks/preflight/federation.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import { becomesDenied } from '../../checks/upgrade/deprecations.js';
import { gainsFeature } from '../../versions/capabilities.js';
import { clients, confirms, globalPrefetch, oldAddresses, onlyLogged } from './clients.js';
import { flags, khepri, nodes, path, plugins, ramNodes } from './cluster.js';
import { definitions } from './definitions.js';
import { type Facts, readFacts } from './facts.js';
import { mirroring } from './mirroring.js';
import { type Report, toReport, unknown } from './report.js';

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
  flags,
  khepri,
  plugins,
  federation,
  ramNodes,
  nodes,
  beyondHttp,
];

/** Only a warning: the loss comes with any restart, and not with the new version. */
async function federation({ api }: Facts): Promise<readonly Verdict[]> {
  const found = await findLinkLoss(api, await listPolicies(api), 'all');
  return found.map((finding) => ({ ...finding, check: 'federation', level: 'warning' }));
}

function beyondHttp({ from, to }: Facts): readonly Verdict[] {
  const size =
    'the default max_message_size falls from 128 MiB to 16 MiB in 4.0, and HTTP does not show the largest message';
  return [
    ...(becomesDenied('amqp_filter_set_bug', { from, to }) ? [onlyLogged('amqp_filter_set_bug', to)] : []),
    ...(gainsFeature(from, to, 'message_limit_of_16_mib') ? [unknown('message-size', size)] : []),
    unknown('absent-clients', 'clients that are not connected now, such as nightly jobs, and their temporary queues'),
    unknown('config', 'the configuration files, boot definitions and third-party plugins of the nodes'),
    unknown('machines', 'Erlang, packages and disk space'),
  ];
}

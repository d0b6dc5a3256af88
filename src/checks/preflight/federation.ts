import { commandToType, lines, say } from '../../advice.js';
import { listPolicies } from '../../api/policies.js';
import { hasFederationKey } from '../../queues/rules/routes.js';
import { askEach } from '../node-queries.js';
import { answeringMembers, type Check, notChecked, toVerdicts, warning } from './verdict.js';

/** Warns if the link of a federated exchange would get another upstream queue on another node. */
export const federation: Check = async ({ members }) => {
  const answering = answeringMembers(members);
  // Without a cluster name, each node reports its own.
  const [name, ...others] = new Set(answering.flatMap(({ overview }) => overview?.cluster_name ?? []));
  const [via] = answering;
  if (via === undefined || name === undefined || others.length === 0) return [];
  const { found: policies, unchecked } = await askEach([via.member.node], ({ api }) => listPolicies(api));
  if (unchecked[0] !== undefined) return toVerdicts('federation', [notChecked(unchecked[0].error.message)], '');
  const federates = policies.some(
    (policy) => hasFederationKey(policy.definition) && ['all', 'exchanges'].includes(policy['apply-to'] ?? 'all'),
  );
  if (!federates) return [];
  const problem =
    'the cluster has no name, so the link of a federated exchange gets a new upstream queue when it moves to another node. The messages in the old queue never arrive';
  const advice = lines(
    say`Set a cluster name while no messages wait upstream: ${commandToType('set_cluster_name', [name])}`,
    'Even then, a link that stops deletes its queue, unless its upstream has "resource-cleanup-mode": "never".',
  );
  return toVerdicts('federation', [warning(problem, '\n', advice)], '');
};

import type { PolicyDefinition } from '../../api/policies.js';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../../api/refusals.js';
import type { NodeVersion } from '../../cluster/cluster.js';
import type { PolicyContext } from '../../definitions/single-policy.js';
import { withQuorumQueueHint } from '../../queues/mirroring.js';

/** Throws the server's refusal of a policy with the message and the exit code of rabbitmqctl. */
export const explainRefusedPolicy = (vhost: string, version: () => Promise<NodeVersion>) => (error: unknown) =>
  withQuorumQueueHint(withRefusalExitCode(mapNotFound(Promise.reject(error), noSuchVhost(vhost))), version);

/** Ask before the write, and print after it. Without a policy, the warnings are about clearing it. Scripts get none. */
export const policyWarnings = async (context: PolicyContext & { onTerminal: boolean }, policy?: PolicyDefinition) =>
  context.onTerminal ? (await import('../../definitions/single-policy.js')).deadLetterWarnings(context, policy) : [];

import type { PolicyDefinition } from '../../api/policies.js';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../../api/refusals.js';
import type { NodeVersion } from '../../cluster/cluster.js';
import type { PolicyContext } from '../../definitions/single-policy.js';
import { CliError } from '../../errors.js';
import { withQuorumQueueHint } from '../../queues/mirroring.js';
import { lines } from '../../text/advice.js';
import { nearestPolicyKey, policyKeys } from '../../versions/refusals/accepted-keys.js';

/** Throws the server's refusal of a policy with the message and the exit code of rabbitmqctl. */
export const explainRefusedPolicy = (vhost: string, version: () => Promise<NodeVersion>) => (error: unknown) =>
  withQuorumQueueHint(withRefusalExitCode(mapNotFound(Promise.reject(error), noSuchVhost(vhost))), version).catch(
    (refusal: unknown) => Promise.reject(withNearestKeys(refusal)),
  );

/** The server lists the keys that it does not know: `[{<<"max-lenght">>,1000}] are not recognised policy settings`. */
function withNearestKeys(error: unknown): unknown {
  if (!(error instanceof CliError) || !/not recognised policy settings/.test(error.message)) return error;
  const guesses = [...error.message.matchAll(/\{<<"([\w .-]+)">>,/g)].flatMap(([, key = '']) => {
    const meant = policyKeys.has(key) ? undefined : nearestPolicyKey(key);
    return meant === undefined ? [] : [`Did you mean ${meant} instead of ${key}?`];
  });
  return guesses.length === 0 ? error : Object.assign(error, { hint: lines(...guesses, error.hint ?? false) });
}

/** Ask before the write, and print after it. Without a policy, the warnings are about clearing it. Scripts get none. */
export const policyWarnings = async (context: PolicyContext & { onTerminal: boolean }, policy?: PolicyDefinition) =>
  context.onTerminal ? (await import('../../definitions/single-policy.js')).deadLetterWarnings(context, policy) : [];

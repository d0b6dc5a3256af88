import type { PolicyDefinition } from '../../api/policies.js';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../../api/refusals.js';
import type { NodeVersion } from '../../cluster/cluster.js';
import type { Loss, PolicyWrite } from '../../definitions/policy-losses.js';
import type { PolicyContext } from '../../definitions/single-policy.js';
import { asUnknown, CliError, UsageError } from '../../errors.js';
import { visible } from '../../format/visible.js';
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

interface WriteContext extends Pick<PolicyContext, 'cluster' | 'note'> {
  readonly flags: { readonly 'dry-run'?: boolean | undefined };
  readonly interactive: boolean;
  confirm(question: string): Promise<boolean>;
}

/** Warns of the messages that the writes would cost, and asks on a terminal. Throws UsageError unless confirmed. */
export async function confirmPolicyWrites(
  { cluster, flags, interactive, note, confirm }: WriteContext,
  writes: readonly PolicyWrite[],
  question: string,
  counts: (loss: Loss) => boolean = () => true,
): Promise<void> {
  if (writes.length === 0) return;
  const { describeLosses, judgePolicyWrites } = await import('../../definitions/policy-losses.js');
  const judge = async () => judgePolicyWrites(cluster.api, writes, (await cluster.version()).rabbitmq);
  const judged = await judge().catch((error: unknown) => {
    asUnknown(error);
    note(visible(`Warning: the effect of the policies on existing queues is unknown: ${(error as Error).message}`));
  });
  const losses = judged?.losses.filter(counts) ?? [];
  if (losses.length === 0) return;
  for (const line of describeLosses(losses, flags['dry-run'] ? losses.length : 20)) note(visible(line));
  if (interactive && !flags['dry-run'] && !(await confirm(question)))
    throw new UsageError('not confirmed, so nothing was changed');
}

/** For a command of the node tool, which only writes in a script. `policyWarnings` tells of dead letter exchanges. */
export async function confirmPolicyWrite(context: WriteContext & { onTerminal: boolean }, write: PolicyWrite) {
  const question = `${write.policy === undefined ? 'Clear' : 'Set'} the policy anyway?`;
  if (context.onTerminal) await confirmPolicyWrites(context, [write], question, ({ isByLimit }) => isByLimit);
}

/** The broker stores policies as parameters, so the commands for parameters can write them too. No value clears one. */
export async function confirmParameterWrite(
  context: WriteContext & { onTerminal: boolean },
  { component, vhost, name, value }: { component: string; vhost: string; name: string; value?: unknown },
): Promise<void> {
  if (!context.onTerminal || (component !== 'policy' && component !== 'operator_policy')) return;
  const { operatorPolicyOf } = await import('../../definitions/document.js');
  const policy = value === undefined ? undefined : operatorPolicyOf({ vhost, name, value });
  if (policy !== undefined && typeof policy.pattern !== 'string') return;
  const kind = component === 'policy' ? 'policies' : 'operator-policies';
  await confirmPolicyWrites(context, [{ kind, vhost, name, policy }], 'Change the policy anyway?');
}

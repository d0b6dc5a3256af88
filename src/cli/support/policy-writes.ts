import { LoginRefused } from '../../api/errors.js';
import type { PolicyDefinition } from '../../api/policies.js';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../../api/refusals.js';
import type { NodeVersion } from '../../cluster/cluster.js';
import type { Loss, PolicyWrite } from '../../definitions/policy-losses.js';
import type { PolicyContext } from '../../definitions/single-policy.js';
import { asUnknown, CliError, UsageError } from '../../errors.js';
import { visible } from '../../format/visible.js';
import type { Loss as SideEffect } from '../../queues/loss.js';
import { withQuorumQueueHint } from '../../queues/mirroring.js';
import { lines } from '../../text/advice.js';
import { nearestPolicyKey, policyKeys } from '../../versions/refusals/accepted-keys.js';
import type { Context } from '../context.js';
import { invokedTool } from '../program.js';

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

/** What writing these policies in this order would cost the existing queues, for the gate. Throws if that is unknown. */
export async function policyLosses(
  { cluster }: Pick<Context<unknown, unknown>, 'cluster' | 'settings' | 'nodeTool'>,
  writes: readonly PolicyWrite[],
): Promise<readonly SideEffect[]> {
  if (writes.length === 0) return [];
  const { judgePolicyWrites } = await import('../../definitions/policy-losses.js');
  const { losses } = await judgePolicyWrites(cluster.api, writes, (await cluster.version()).rabbitmq);
  return losses.map(({ vhost, queue, text }) => ({
    object: `queue ${JSON.stringify(queue)} in virtual host ${JSON.stringify(vhost)}`,
    effect: text.slice(`queue ${JSON.stringify(queue)} in ${vhost}: `.length),
  }));
}

interface WriteContext extends Pick<PolicyContext, 'cluster' | 'note'> {
  readonly flags: { readonly 'dry-run'?: boolean | undefined };
  readonly interactive: boolean;
  confirm(question: string): Promise<boolean>;
}

/** Warns of the messages that the writes would cost, or that this is unknown, and asks on a terminal. Throws UsageError unless confirmed. */
export async function confirmPolicyWrites(
  context: WriteContext,
  writes: readonly PolicyWrite[],
  question: string,
  counts: (loss: Loss) => boolean = () => true,
): Promise<void> {
  if (writes.length === 0) return;
  const { cluster, flags, note } = context;
  const { describeLosses, judgePolicyWrites } = await import('../../definitions/policy-losses.js');
  const doubts = new Set<string>();
  const doubt = (error: unknown) => {
    // The write would fail in the same way, and each failed login can count towards a lockout.
    if (error instanceof LoginRefused && error.credentialsGiven) throw error;
    asUnknown(error);
    doubts.add((error as Error).message);
  };
  const judge = async () =>
    judgePolicyWrites(cluster.api, writes, (await cluster.version()).rabbitmq, undefined, doubt);
  const losses = (await judge().catch(doubt))?.losses.filter(counts) ?? [];
  for (const reason of doubts)
    note(visible(`Warning: the effect of the policies on existing queues is unknown: ${reason}`));
  if (losses.length > 0)
    for (const line of describeLosses(losses, flags['dry-run'] ? losses.length : 20)) note(visible(line));
  if (losses.length + doubts.size > 0) await ask(context, question);
}

/** For a file that rabbitctl cannot read, but an old broker may. Throws UsageError unless confirmed. */
export async function confirmUnreadPolicies(context: WriteContext, question: string): Promise<void> {
  context.note('Warning: the file is not valid JSON, so its policies were not checked against existing queues.');
  await ask(context, question);
}

async function ask({ interactive, flags, confirm }: WriteContext, question: string): Promise<void> {
  if (interactive && !flags['dry-run'] && !(await confirm(question)))
    throw new UsageError('not confirmed, so nothing was changed');
}

type ToolContext = WriteContext & { readonly onTerminal: boolean; readonly hidesNotes: boolean };

/** The keys that can cost messages. A script that sets none of them sends only its write. */
const costlyKey = /^(max-length|max-length-bytes|max-age|message-ttl|expires|overflow)$/;

/** A command of the node tool asks only if stdout is a terminal too, and only writes under the node tool's name. */
async function confirmToolWrite(
  context: ToolContext,
  write: PolicyWrite,
  question: string,
  counts?: (loss: Loss) => boolean,
): Promise<void> {
  const { cluster, flags, note, confirm, onTerminal } = context;
  if (context.hidesNotes || invokedTool() !== undefined) return;
  const mayCost = !write.policy || Object.keys(write.policy.definition ?? {}).some((key) => costlyKey.test(key));
  if (onTerminal || mayCost)
    await confirmPolicyWrites({ cluster, flags, note, confirm, interactive: onTerminal }, [write], question, counts);
}

/** Counts only tighter limits: `policyWarnings` tells of dead letter exchanges. */
export async function confirmPolicyWrite(context: ToolContext, write: PolicyWrite): Promise<void> {
  const question = `${write.policy === undefined ? 'Clear' : 'Set'} the policy anyway?`;
  await confirmToolWrite(context, write, question, ({ isByLimit }) => isByLimit);
}

/** The broker stores policies as parameters, so the commands for parameters can write them too. No value clears one. */
export async function confirmParameterWrite(
  context: ToolContext,
  { component, vhost, name, value }: { component: string; vhost: string; name: string; value?: unknown },
): Promise<void> {
  if (component !== 'policy' && component !== 'operator_policy') return;
  const { operatorPolicyOf } = await import('../../definitions/document.js');
  const policy = value === undefined ? undefined : operatorPolicyOf({ vhost, name, value });
  if (policy !== undefined && typeof policy.pattern !== 'string') return;
  const kind = component === 'policy' ? 'policies' : 'operator-policies';
  await confirmToolWrite(context, { kind, vhost, name, policy }, 'Change the policy anyway?');
}

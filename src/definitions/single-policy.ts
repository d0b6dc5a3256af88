// What the commands that set or clear one policy say beyond rabbitmqctl. All of it goes to stderr.

import { printJson } from '../api/json.js';
import { listPolicies, type PolicyDefinition, type PolicyKind } from '../api/policies.js';
import type { Cluster } from '../cluster/cluster.js';
import { asUnknown } from '../errors.js';
import { nothing, type Result } from '../format/result.js';
import { visible } from '../format/visible.js';
import { commandToType } from '../text/advice.js';
import { type Effect, findEffects, idleKeyLines, losesKeys, type PolicyChange, subjectOf } from './policy-effects.js';
import { describeLosses, judgePolicyWrites } from './policy-losses.js';

export interface PolicyContext {
  readonly cluster: Pick<Cluster, 'api' | 'version'>;
  readonly args: { readonly name: string };
  readonly flags: { readonly vhost: string };
  readonly note: (line: string) => void;
}

/** Says what setting the policy would do, or without one, clearing it. A failed request only gives a warning. */
export async function previewPolicy(
  context: PolicyContext,
  kind: PolicyKind,
  policy?: PolicyDefinition,
): Promise<Result> {
  const lines = await previewLines(context, kind, policy).catch(
    (error: unknown) => asUnknown(error) ?? [`Warning: the queues were not compared: ${(error as Error).message}`],
  );
  for (const line of lines) context.note(visible(line));
  return nothing;
}

async function previewLines(context: PolicyContext, kind: PolicyKind, policy?: PolicyDefinition): Promise<string[]> {
  const { cluster, args, flags } = context;
  const [change, { rabbitmq }] = await Promise.all([changeOf(context, kind, policy), cluster.version()]);
  const subject = `${kind === 'policies' ? 'policy' : 'operator policy'} ${JSON.stringify(args.name)}`;
  if (policy === undefined && change.before.length === change.after.length)
    return [`Warning: there is no ${subject} in ${flags.vhost}.`];
  const [effects, judged] = await Promise.all([
    findEffects(cluster.api, change, rabbitmq),
    judgePolicyWrites(cluster.api, [{ kind, vhost: flags.vhost, name: args.name, policy }], rabbitmq),
  ]);
  const losses = judged.losses.filter(({ isByLimit }) => isByLimit);
  const isIdle = policy !== undefined && !effects.some(({ isReached }) => isReached);
  return [
    ...effects.map((one) => `${losesKeys(one) ? 'Warning: ' : ''}${subjectOf(one, flags.vhost, 20)} ${one.text}.`),
    ...(policy !== undefined && effects.some(losesKeys)
      ? ['Only one policy applies to an object, so it must have all keys that are needed.']
      : []),
    ...idleKeyLines(effects, flags.vhost),
    ...(isIdle ? [`Warning: ${subject} would apply to nothing that exists in ${flags.vhost}.`] : []),
    ...(policy === undefined && effects.length === 0 ? [`Nothing in ${flags.vhost} would lose a key.`] : []),
    ...(losses.length > 0 ? describeLosses(losses, losses.length) : []),
  ];
}

async function changeOf(
  { cluster, args: { name }, flags: { vhost } }: PolicyContext,
  kind: PolicyKind,
  policy: PolicyDefinition | undefined,
): Promise<PolicyChange> {
  const before = await listPolicies(cluster.api, vhost, kind);
  const kept = before.filter((one) => one.name !== name);
  return { vhost, kind, before, after: policy === undefined ? kept : [...kept, { ...policy, vhost, name }] };
}

/** Names the queues that lose their dead letter exchange by the change. A failed comparison gives a warning too. */
export async function deadLetterWarnings(context: PolicyContext, policy?: PolicyDefinition): Promise<string[]> {
  const lines = await deadLetterLines(context, policy).catch(
    (error: unknown) =>
      asUnknown(error) ?? [`Warning: dead letter exchanges were not compared: ${(error as Error).message}`],
  );
  return lines.map((line) => visible(line));
}

async function deadLetterLines(context: PolicyContext, policy: PolicyDefinition | undefined): Promise<string[]> {
  const { cluster, flags } = context;
  const change = await changeOf(context, 'policies', policy);
  if (!change.before.some(({ definition = {} }) => 'dead-letter-exchange' in definition)) return [];
  const effects = await findEffects(cluster.api, change, (await cluster.version()).rabbitmq);
  const losing = effects.filter(({ lost }) => 'dead-letter-exchange' in lost);
  if (losing.length === 0) return [];
  return [
    ...losing.map((effect) =>
      effect.switches === undefined
        ? `Warning: this may take the dead letter exchange from ${subjectOf(effect, flags.vhost)}: rabbitctl cannot evaluate the keys or patterns of these policies.`
        : `Warning: this takes the dead letter exchange of policy ${JSON.stringify(effect.old?.name)} from ${subjectOf(effect, flags.vhost)}. Messages that expire or are rejected there are deleted.`,
    ),
    restoreLine(effects, losing, change, context.args.name),
  ];
}

/** A key of the new policy reaches all its queues, so it is right only if all of them have lost that very route. */
function restoreLine(
  effects: readonly Effect[],
  losing: readonly Effect[],
  change: PolicyChange,
  name: string,
): string {
  const { vhost, before } = change;
  const reached = effects.filter(({ kind, isReached }) => kind === 'queue' && isReached);
  const [set = [], ...others] = reached.map(({ lost }) =>
    Object.entries(lost)
      .filter(([key]) => key.startsWith('dead-letter-'))
      .map(([key, value]) => `${key}=${printJson(value)}`)
      .toSorted(),
  );
  if (
    losing.every(({ isReached, switches }) => isReached && switches !== undefined) &&
    others.every((other) => other.join() === set.join())
  )
    return `To restore the dead letter exchange: ${commandToType('update_policy', [name], { vhost, set })}`;
  const former = before.find((one) => one.name === name);
  const undo =
    former === undefined
      ? commandToType('clear_policy', [name], { vhost })
      : commandToType('set_policy', [name, former.pattern ?? '', printJson(former.definition ?? {})], {
          vhost,
          priority: String(former.priority ?? 0),
          'apply-to': former['apply-to'],
        });
  return `To restore the dead letter exchange, undo this change: ${undo}`;
}

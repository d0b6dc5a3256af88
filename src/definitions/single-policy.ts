// What a dry run of the commands that set or clear one policy says beyond rabbitmqctl. All of it goes to stderr.

import { listPolicies, type PolicyDefinition, type PolicyKind } from '../api/policies.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { asUnknown } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import { findEffects, idleKeyLines, losesKeys, type PolicyChange, subjectOf } from './policy-effects.ts';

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
  const effects = await findEffects(cluster.api, change, rabbitmq);
  const isIdle = policy !== undefined && !effects.some(({ isReached }) => isReached);
  return [
    ...effects.map((one) => `${losesKeys(one) ? 'Warning: ' : ''}${subjectOf(one, flags.vhost, 20)} ${one.text}.`),
    ...(policy !== undefined && effects.some(losesKeys)
      ? ['Only one policy applies to an object, so it must have all keys that are needed.']
      : []),
    ...idleKeyLines(effects, flags.vhost),
    ...(isIdle ? [`Warning: ${subject} would apply to nothing that exists in ${flags.vhost}.`] : []),
    ...(policy === undefined && effects.length === 0 ? [`Nothing in ${flags.vhost} would lose a key.`] : []),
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

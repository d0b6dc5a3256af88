import { listPolicies, type Policy, type PolicyKind, parsePolicy } from '../api/policies.ts';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../api/refusals.ts';
import { systemClock } from '../async/clock.ts';
import type { Context } from '../cli/declaration/context.ts';
import { erlangBinary, evaluateOnAnyNode } from '../cli/fallback/evaluate.ts';
import type { NodeVersion } from '../cluster/cluster.ts';
import { isServerError } from '../cluster/fallback.ts';
import { operatorPolicyOf } from '../definitions/document.ts';
import { lostAlternates } from '../definitions/lost-alternates.ts';
import { factsFromNode, factsOverHttp, factsQuestion, type PolicyFacts } from '../definitions/policy-facts.ts';
import { judgeByFacts, type PolicyWrite } from '../definitions/policy-losses.ts';
import { restartedLinks } from '../definitions/restarted-links.ts';
import { asUnknown, CliError, DataError, TimedOut } from '../errors.ts';
import { type Loss, queueObject } from '../queues/loss.ts';
import { withoutMirroring, withQuorumQueueHint } from '../queues/mirroring.ts';
import { patternMatches } from '../queues/policies.ts';
import { lines } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { nearestPolicyKey, policyKeys } from '../versions/refusals/accepted-keys.ts';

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

type WriteContext = Pick<Context<unknown, unknown>, 'cluster' | 'settings' | 'nodeTool' | 'signal'>;

/** What writing these policies in this order would cost the existing queues and exchanges, for the gate. Throws API errors. */
export async function policyLosses(context: WriteContext, writes: readonly PolicyWrite[]): Promise<readonly Loss[]> {
  if (writes.length === 0) return [];
  return judge(httpFacts(context), writes, (stored) => restartedLinks(context.cluster.api, stored, writes));
}

/** For `sideEffects`. The policy is cleared if `write` has none, and its exchanges are meant to go with it. */
export async function lossesOfWrite(
  context: WriteContext,
  write: PolicyWrite,
  httpError: unknown,
): Promise<readonly Loss[]> {
  const { vhost, name, policy } = write;
  const writes = [{ ...write, endedKeys: policy ? [] : ['dead-letter-exchange', 'alternate-exchange'] }];
  const pattern = erlangBinary(policy?.pattern ?? '(?!)');
  const expression = factsQuestion({ vhost: erlangBinary(vhost), name: erlangBinary(name), pattern });
  const onNode = () => judgeOnNode(context, expression, httpError, async () => writes);
  if (httpError !== undefined) return onNode();
  const losses = await policyLosses(context, writes);
  // Only a node knows which queues a pattern such as (?i)orders leaves alone.
  const isGuess = losses.length > 0 && patternMatches(policy?.pattern ?? '', '') === undefined;
  return (isGuess && !context.settings.apiOnly.value && (await onNode().catch(asUnknown))) || losses;
}

type PolicyLine = Parameters<typeof parsePolicy>[0] & {
  readonly args: { readonly name: string };
  readonly flags: { readonly vhost: string; readonly 'allow-message-loss'?: boolean };
};

/** For the commands that set one policy. Throws DataError instead of naming the losses of a policy that the server would refuse. */
export async function lossesOfSetting(context: WriteContext & PolicyLine, kind: PolicyKind, httpError: unknown) {
  const policy = unlessInvalid(() => parsePolicy(context));
  if (policy === undefined) return [];
  const [{ name }, { vhost, 'allow-message-loss': isAllowed }] = [context.args, context.flags];
  const losses = await lossesOfWrite(context, { kind, vhost, name, policy }, httpError);
  if (losses.length > 0 && httpError === undefined && !isAllowed) {
    const { requireAcceptedPolicy } = await import('../definitions/dry-run.ts');
    const section = kind === 'policies' ? kind : 'operator_policies';
    await requireAcceptedPolicy(context.cluster.api, section, { ...policy, name, vhost });
  }
  return losses;
}

/** Invalid input deletes nothing, and `run` reports it after the banner. */
export function unlessInvalid<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof DataError) return undefined;
    throw error;
  }
}

/** The commands for parameters can write operator policies; the broker refuses the component `policy`. No value clears one. */
export async function lossesOfParameter(
  context: WriteContext,
  { component, vhost, name, value }: { component: string; vhost: string; name: string; value?: unknown },
  httpError: unknown,
): Promise<readonly Loss[]> {
  if (component !== 'operator_policy') return [];
  const policy = value === undefined ? undefined : operatorPolicyOf({ vhost, name, value });
  if (policy !== undefined && typeof policy.pattern !== 'string') return [];
  return lossesOfWrite(context, { kind: 'operator-policies', vhost, name, policy }, httpError);
}

/** For remove_classic_queue_mirroring_from_policies, which changes nothing on other versions than 3.13. */
export async function lossesOfUnmirroring(context: WriteContext, httpError: unknown): Promise<readonly Loss[]> {
  const writesOf = async ({ version, policies }: Pick<PolicyFacts, 'version' | 'policies'>) => {
    if (!hasFeature(await version(), 'lists_of_mirroring_policies')) return [];
    const ofKind = async (kind: PolicyKind) =>
      (await policies(kind, []))
        .filter(({ definition = {} }) => 'ha-mode' in definition)
        .map((one) => ({ kind, vhost: one.vhost ?? '', name: one.name ?? '', policy: withoutMirroring(one) }));
    return (await Promise.all([ofKind('policies'), ofKind('operator-policies')])).flat();
  };
  if (httpError !== undefined) return judgeOnNode(context, factsQuestion(), httpError, writesOf);
  const facts = httpFacts(context);
  const policies = (kind: PolicyKind) => listPolicies(context.cluster.api, undefined, kind);
  return judge(facts, await writesOf({ ...facts, policies }));
}

function httpFacts({ cluster, settings, signal }: WriteContext): PolicyFacts {
  const version = async () => (await cluster.version()).rabbitmq;
  return factsOverHttp(cluster.api, version, {
    node: settings.apiOnly.value ? undefined : () => cluster.answering(),
    sleep: (ms) => systemClock.sleep(ms, signal),
  });
}

async function judgeOnNode(
  context: WriteContext,
  expression: string,
  httpError: unknown,
  writesOf: (facts: PolicyFacts) => Promise<readonly PolicyWrite[]>,
): Promise<readonly Loss[]> {
  const facts = factsFromNode(await evaluateOnAnyNode(context, { expression, httpError, isQuick: true }));
  return judge(facts, await writesOf(facts));
}

/** `findMore` gets the stored policies, which are read only once. */
async function judge(
  facts: PolicyFacts,
  writes: readonly PolicyWrite[],
  findMore?: (stored: readonly Policy[]) => Promise<readonly Loss[]>,
): Promise<readonly Loss[]> {
  const unknown: Loss[] = [];
  let stored: readonly Policy[] = [];
  const policies: PolicyFacts['policies'] = async (kind, vhosts) => {
    const listed = await facts.policies(kind, vhosts);
    if (kind === 'policies') stored = listed;
    return listed;
  };
  // A cluster that cannot list its queues may need this very policy, so the operator can accept the risk.
  const queues: PolicyFacts['queues'] = (vhosts, patterns) =>
    facts.queues(vhosts, patterns).catch((error: unknown) => {
      if (!(error instanceof TimedOut || isServerError(error))) throw error;
      unknown.push(unjudged(error));
      return [];
    });
  const { losses } = await judgeByFacts({ ...facts, policies, queues }, writes);
  const largestFirst = losses.toSorted((one, other) => (other.messages ?? 1) - (one.messages ?? 1));
  return [
    ...unknown,
    ...largestFirst.map(({ vhost, queue, effect, avoid }) => ({
      object: queueObject(vhost, queue),
      effect,
      avoid: avoid.join('\n'),
    })),
    ...(await lostAlternates(facts, stored, writes)),
    ...((await findMore?.(stored)) ?? []),
  ];
}

const unjudged = ({ message }: Error): Loss => ({
  object: 'the existing queues',
  effect: `the policies may delete their messages. rabbitctl could not check that: ${message}`,
});

/** For a file that rabbitctl cannot read, but an old broker may. */
export const unreadPolicies = (version: string): readonly Loss[] =>
  hasFeature(version, 'lenient_json') ? [unjudged(new Error('the file is not valid JSON'))] : [];

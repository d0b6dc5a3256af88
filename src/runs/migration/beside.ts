import { isDeepStrictEqual } from 'node:util';
import { allGiven } from '../../api/given.ts';
import { listVhostLimits, putVhostLimits, setConnectionLimit } from '../../api/limits.ts';
import { deleteParameter, putParameter } from '../../api/parameters.ts';
import { listVhostPermissions, listVhostTopicPermissions, putTopicPermission } from '../../api/permissions.ts';
import { listPolicies, type Policy, type WholePolicy } from '../../api/policies.ts';
import type { Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import {
  declareExchange,
  declareQueue,
  exchangeBody,
  exchangeItems,
  hasVoidValue,
  listExchangeNames,
  queueBody,
} from '../../api/topology.ts';
import { getVhost, givenVhost, putVhost } from '../../api/vhosts.ts';
import { collectItems } from '../../async/items.ts';
import { type PolicyWrite, refuseDeletions } from '../../definitions/policy-losses.ts';
import { counted } from '../../format/prose.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { exactPatterns, noLimit, withDefaults } from '../../queues/quorum/policies.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { ClosingWords } from '../engine/procedure.ts';
import { demandOneSide } from '../steps/one-side.ts';
import { addBinding } from '../vhosts/bindings.ts';
import { demandWholeVhost } from '../vhosts/half-created.ts';
import { grant, returnPermissions } from '../vhosts/permissions.ts';
import { explicitBindings, missingBindings } from './bindings.ts';
import { priorityAbove } from './entrances.ts';
import { policyKinds, removeTemporaryPolicies, writePolicy } from './holding.ts';
import { restoreRings, saveRings } from './keep-keys.ts';
import { demandLeaders } from './leaders.ts';
import type { MigrationRun } from './migration-run.ts';
import { localUri } from './move.ts';
import { type Migration, temporaryPrefix } from './plan/record.ts';
import { subscribersText } from './plan/report.ts';
import { isCopied, isDeclarable } from './plan/vhost-plan.ts';
import { compareWithPlan } from './replace.ts';

export const besideStates = ['copy', 'federate', 'let-in'] as const;

/** Builds the new virtual host and leaves the old one unchanged. The record stays in the cluster for `finish`. */
export async function buildBeside(run: MigrationRun, into: string): Promise<ClosingWords> {
  const { vhost, queues } = run.record;
  await run.once('copy', () => copyDefinitions(run, into));
  await run.once('federate', () => federate(run, into));
  await run.once('let-in', async () => {
    await demandOneSide(run.engine);
    await copyAccess(run, into);
  });
  await returnPermissions(run);
  const order = federates(run)
    ? `Move the consumers to ${into}, then the publishers. Consumers of the copied queues also get the messages of ${vhost}, with the queue's name as the routing key.`
    : `Move the clients to ${into}. Consumers there get the messages of ${vhost} only when you finish.`;
  return {
    message: `virtual host ${into} is ready, with ${counted(queues.length, 'converted queue')}`,
    hint: [order, subscribersText, ...nextCommands(run.record)].join('\n'),
  };
}

const federates = ({ record, version }: MigrationRun): boolean =>
  !record.skipsFederation && hasFeature(version, 'quorum_federation_from_classic');

export const nextCommands = ({ vhost }: Migration): readonly string[] => [
  `To finish:   ${commandToType('migrate-queues finish', [], { vhost })}`,
  `To go back:  ${commandToType('migrate-queues abort', [], { vhost })}`,
];

async function copyDefinitions(run: MigrationRun, into: string): Promise<void> {
  const { api, record } = run;
  const { vhost, copies, defaultQueueType: type } = record;
  await run.save();
  const { description, tags } = givenVhost(await getVhost(api, vhost));
  await demandWholeVhost(api, into, commandToType);
  await putVhost(api, into, {
    description,
    ...(tags.length > 0 && { tags: String(tags) }),
    ...(type !== undefined && { default_queue_type: type, defaultqueuetype: type }),
  });
  const present = await run.queues();
  const converted = new Map(record.queues.map((queue) => [queue.name, queue.arguments]));
  const others = [...present.values()].filter(({ name = '' }) => !converted.has(name));
  const lasting = [...present.values()].filter(isCopied);
  const declared = allGiven('queue', lasting).map((queue) => ({
    ...queue,
    arguments: converted.get(queue.name) ?? queue.arguments,
  }));
  await demandLeaders(run, into);
  await copyTopology(run, [vhost, into], declared, { whole: true });
  await saveRings(run);
  await restoreRings(run, into);
  const writes: (PolicyWrite & { readonly policy: WholePolicy })[] = [];
  for (const kind of policyKinds) {
    const originals = allGiven('policy', await listPolicies(api, vhost, kind)).filter(
      (policy) => kind !== 'policies' || !isSuperseded(policy, record, others),
    );
    // The broker can give a new virtual host its default operator policies, and refuse to change them.
    const defaults = (await listPolicies(api, into, kind)).map(withDefaults);
    for (const policy of [...originals, ...copies.filter((copy) => copy.kind === kind)]) {
      if (defaults.some((other) => isDeepStrictEqual(other, withDefaults(policy)))) continue;
      // An upgraded node keeps the keys for mirroring, but refuses them in a new policy.
      const kept = hasFeature(run.version, 'mirrored_queues')
        ? { ...policy.definition }
        : without(/^ha-/, policy.definition);
      const definition = Object.keys(kept).length > 0 ? kept : noLimit;
      writes.push({ kind, vhost: into, name: policy.name, policy: { ...policy, definition } });
    }
  }
  // The plan demands a new virtual host, but somebody may have filled it while the run was paused.
  await refuseDeletions(
    api,
    writes,
    run.version,
    `Empty these queues, then resume. To end this run: ${run.command('abort')}`,
  );
  for (const { policy, kind } of writes) await writePolicy(run, into, policy, kind);
  await run.wait(() =>
    compareWithPlan(
      run,
      into,
      record.queues.filter(({ name }) => present.has(name)),
    ),
  );
}

/** True for a mirroring policy that only converted queues had, and that means nothing to exchanges. */
const isSuperseded = ({ name, definition = {} }: Policy, { queues }: Migration, others: readonly Queue[]): boolean =>
  'ha-mode' in definition &&
  !Object.keys(definition).some((key) => /^(alternate-exchange|federation-|shards-)/.test(key)) &&
  queues.some(({ before }) => before.policy === name) &&
  !others.some(({ policy, exclusive }) => policy === name && !exclusive);

const without = (keys: RegExp, settings: Settings = {}): Settings =>
  Object.fromEntries(Object.entries(settings).filter(([key]) => !keys.test(key)));

/** Declares queues in another virtual host with their bindings and exchanges; with `whole`, all other exchanges too. */
export async function copyTopology(
  run: MigrationRun,
  [from, to]: readonly [string, string],
  queues: readonly Queue[],
  { whole = false } = {},
): Promise<void> {
  const { api } = run;
  const names = new Set(queues.map(({ name }) => name));
  const bindings = (await explicitBindings(run, from)).filter((binding) =>
    binding.destination_type === 'queue' ? names.has(binding.destination) : whole,
  );
  const sources = new Set(bindings.map(({ source }) => source));
  const exchanges = new Set(await listExchangeNames(api, to));
  const wanted = (await collectItems(exchangeItems(api, from)))
    .filter(isDeclarable)
    .filter(({ name = '' }) => !exchanges.has(name) && (whole || sources.has(name)));
  await run.each('copying exchanges', allGiven('exchange', wanted), async (exchange) => {
    await declareExchange(api, to, exchange.name, exchangeBody(exchange));
    exchanges.add(exchange.name);
  });
  await run.each('copying queues', allGiven('queue', queues), (queue) => {
    // Otherwise the default queue type would decide.
    const type = hasFeature(run.version, 'default_queue_type') ? { 'x-queue-type': typeOfQueue(queue) } : {};
    return declareQueue(api, to, queue.name, queueBody(queue, type));
  });
  await run.each('copying bindings', await missingBindings(run, to, bindings), async (binding) => {
    const { source = '', destination = '', destination_type } = binding;
    if (hasVoidValue(binding.arguments))
      run.warn(
        `the binding from ${source} to ${destination} gets the text "undefined" in ${to}; if that is a void value in ${from}, bind it again with an AMQP client`,
      );
    if (exchanges.has(source) && (destination_type === 'queue' || exchanges.has(destination)))
      await addBinding(run, to, binding);
    else
      run.warn(`the binding from ${source} to ${destination} is not copied: its exchange cannot be declared in ${to}`);
  });
}

const upstream = { component: 'federation-upstream', name: `${temporaryPrefix}upstream` };

/** Lets the new queues pull from the old ones. A queue has only one policy, so each temporary one repeats its keys. */
export async function federate(run: MigrationRun, into: string): Promise<void> {
  if (!federates(run)) return;
  const { api, record } = run;
  await removeTemporaryPolicies(run, into);
  const value = { uri: localUri(record.vhost), 'ack-mode': 'on-confirm', 'trust-user-id': true };
  await putParameter(api, { ...upstream, vhost: into, value });
  const [old, present, policies] = await Promise.all([run.queues(), run.queues(into), listPolicies(api, into)]);
  const queues = [...present.values()].filter((queue) => old.has(queue.name ?? '') && typeOfQueue(queue) !== 'stream');
  let number = 0;
  for (const [original, group] of Map.groupBy(queues, ({ policy }) => policy ?? '')) {
    const keys = without(/^federation-/, policies.find(({ name }) => name === original)?.definition);
    for (const { pattern } of exactPatterns(group.map(({ name = '' }) => name))) {
      await writePolicy(run, into, {
        name: `${temporaryPrefix}federation-${++number}`,
        pattern,
        'apply-to': 'queues',
        priority: priorityAbove(policies),
        definition: { ...keys, 'federation-upstream': upstream.name },
      });
    }
  }
}

export async function stopFederation(run: MigrationRun, into: string): Promise<void> {
  await removeTemporaryPolicies(run, into, `${temporaryPrefix}federation-`);
  await isFound(deleteParameter(run.api, { ...upstream, vhost: into }));
}

/** Limits and topic permissions restrict a client, so they are in place before its permission. */
async function copyAccess(run: MigrationRun, into: string): Promise<void> {
  const { api, record } = run;
  const { vhost, borrowed = [] } = record;
  const limits = (await listVhostLimits(api, vhost))[0]?.value ?? {};
  // An aborted attempt may have closed it.
  await setConnectionLimit(api, into, undefined);
  if (Object.keys(limits).length > 0) await putVhostLimits(api, into, limits);
  await run.each(
    'copying topic permissions',
    allGiven('topic permission', await listVhostTopicPermissions(api, vhost)),
    ({ user, exchange, write, read }) => putTopicPermission(api, into, user, { exchange, write, read }),
  );
  const permissions = (await listVhostPermissions(api, vhost)).flatMap((row) => {
    const loan = borrowed.find((entry) => entry.vhost === vhost && entry.user === row.user);
    return loan === undefined ? row : (loan.before ?? []);
  });
  const copyOf = (user: string) => permissions.find((row) => row.user === user);
  await run.save({
    borrowed: borrowed.map((loan) => (loan.vhost === into ? { ...loan, before: copyOf(loan.user) } : loan)),
  });
  await run.each('copying permissions', permissions, (row) => grant(run, into, row));
}

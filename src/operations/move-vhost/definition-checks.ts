// Judges what the target would make of the definitions. The plan shows this, and the run repeats it before each copy.

import type { Permission } from '../../api/permissions.ts';
import { asRecord } from '../../api/shapes.ts';
import { tagsOf } from '../../api/users.ts';
import { joinNames } from '../../checks/finding.ts';
import { type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { Override } from '../../cluster/stored-runs/run-options.ts';
import { canonicalJson } from '../../definitions/defined-objects.ts';
import { hasKeys, kindSpecs, withoutKeys } from '../../definitions/document.ts';
import { isOwnObject } from '../../definitions/own-objects.ts';
import { noLimit } from '../../queues/quorum/policies.ts';
import { permitsAll, refusedRetries } from '../../queues/rules/entrance.ts';
import { policyDefinitionOf } from '../../queues/rules/policy.ts';
import { bytesIn, lengthLimitsOf } from '../../queues/rules/room.ts';
import { bindingText } from '../../queues/rules/routes.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import { about } from '../../runs/vhosts/findings.ts';
import { commandInCluster, commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { permissionChangeText } from '../../versions/permission-changes.ts';
import { type Comparison, isCopied } from './compare.ts';
import type { Definitions } from './definitions.ts';
import { lacksOptions } from './mqtt-sessions.ts';
import type { MoveOptions } from './options.ts';
import { retryFindings } from './retries.ts';
import { isPolicy, settingText } from './settings.ts';

export interface Judged {
  readonly options: MoveOptions;
  readonly source: Definitions;
  readonly target: Definitions;
  readonly comparison: Comparison;
  /** rabbitctl's user on the target. Absent in a run, which has borrowed all permissions there. */
  readonly login?: string;
}

export const definitionVerdicts = (judged: Judged): readonly Verdict[] => [
  ...toVerdicts('definitions', [...refusals(judged), ...conflicts(judged)], 'the target accepts the definitions'),
  ...toVerdicts('replicas', lostMirrors(judged), 'no queue loses its mirrors'),
  ...toVerdicts('policies', otherSettings(judged), 'every queue keeps the settings of its policies'),
  ...toVerdicts('delivery-limit', retries(judged), ''),
  ...toVerdicts('users', users(judged), 'the users keep their passwords and permissions'),
  ...toVerdicts('routing', routing(judged), 'the routing stays the same'),
  ...toVerdicts('not-copied', notCopied(judged), ''),
  ...toVerdicts('mqtt', [...brokenSessions(judged), ...lostOptions(judged)], ''),
  ...toVerdicts('full-queues', fullQueues(judged), ''),
];

/** Surrounds advice for a queue or exchange of the target with the commands that lend rabbitctl's user the permission. */
export function withPermission({ options: { vhost, to }, target, login = '' }: Judged, advice: string): string {
  const row = target.permissions.find(({ user }) => user === login);
  const rights = [row?.configure ?? '', row?.write ?? '', row?.read ?? ''];
  if (!target.users.some(({ name }) => name === login) || permitsAll(row)) return advice;
  const restore = commandInCluster(to, row ? 'set_permissions' : 'clear_permissions', [login, ...(row ? rights : [])], {
    vhost,
  });
  return lines(
    row && permissionChangeText,
    `Your user needs a permission first: ${commandInCluster(to, 'set_permissions', [login, '.*', '.*', '.*'], { vhost })}`,
    advice,
    `Then take that permission back: ${restore}`,
  );
}

export const liftedBy = (override: Override, found: readonly RunFinding[]): readonly RunFinding[] =>
  found.map((one) => ({ ...one, override }));

/** A rehearsal causes no outage and loses nothing, so it only warns of what would block the move. */
export const levelOfMove = ({ definitionsOnly }: MoveOptions) => (definitionsOnly ? 'warning' : 'blocker');

const refusals = ({ options, comparison }: Judged): readonly RunFinding[] =>
  [...Map.groupBy(comparison.refused, ({ problem }) => problem)].map(([problem, all]) => {
    const isCertain = all[0]?.effect !== 'uncertain';
    return {
      level: isCertain ? 'blocker' : 'warning',
      problem: `${options.to} ${isCertain ? 'refuses' : 'may refuse'} ${joinNames(all.map(({ object }) => object))}: ${problem}`,
      advice: all[0]?.remedy,
      ...(isCertain && { override: 'refused-clients' }),
    };
  });

function conflicts(judged: Judged): readonly RunFinding[] {
  const { vhost, to } = judged.options;
  const { queues, exchanges } = judged.comparison.conflicts;
  const deleteQueue = commandInCluster(to, 'delete_queue', [queues[0]?.name ?? ''], { vhost });
  const deleteExchange = commandInCluster(to, 'delete_exchange', [exchanges[0]?.name ?? ''], { vhost });
  return [
    ...about(
      'blocker',
      queues,
      `${to} has queues of the same name with another type or other arguments`,
      withPermission(judged, `If you need neither them nor their messages, delete each: ${deleteQueue}`),
    ),
    ...about(
      'blocker',
      exchanges,
      `${to} has exchanges of the same name with other properties`,
      withPermission(judged, `If no application uses these exchanges, delete each: ${deleteExchange}`),
    ),
  ];
}

const lostMirrors = ({ options, target, comparison }: Judged): readonly RunFinding[] =>
  liftedBy(
    'lost-replicas',
    about(
      levelOfMove(options),
      comparison.queues.filter(
        ({ type, isMirrored }) => type === 'classic' && isMirrored && !hasFeature(target.version, 'mirrored_queues'),
      ),
      `RabbitMQ ${target.version} has no mirrors, so these queues would have no replica on ${options.to}`,
      `To convert them to quorum queues first: ${commandToType('migrate-queues plan', [], { vhost: options.vhost })}`,
    ),
  );

const retries = ({ options, target, comparison }: Judged): readonly RunFinding[] =>
  retryFindings(options, comparison.retries, target, levelOfMove(options));

/** A policy of the target or of its provider can outrank a copied one, and a provider's policy is not copied. */
function otherSettings({ options, source, target, comparison }: Judged): readonly RunFinding[] {
  const changes = comparison.queues.flatMap(({ name, definition }) => {
    const { policy: _, ...queue } = definition;
    const [before = {}, after = {}] = [
      policyDefinitionOf(definition, source, source.version),
      policyDefinitionOf(queue, comparison.policiesAfter, target.version),
    ].map((settings) => withoutKeys(settings, /^(ha-|queue-(master-locator|mode|version)$)/));
    // The high limit on RabbitMQ 4 stands for no limit on RabbitMQ 3.
    const limitOn = ({ version }: Definitions, settings: typeof before) =>
      settings['delivery-limit'] ?? (hasFeature(version, 'default_delivery_limit') ? undefined : highDeliveryLimit);
    return Object.keys({ ...before, ...after })
      .filter((key) => key !== 'delivery-limit' || limitOn(source, before) !== limitOn(target, after))
      .filter(
        (key) =>
          canonicalJson(before[key] ?? noLimit[key] ?? null) !== canonicalJson(after[key] ?? noLimit[key] ?? null),
      )
      .map((key) => ({ name, key }));
  });
  const list = commandInCluster(options.to, 'list_policies', [], { vhost: options.vhost });
  return [...Map.groupBy(changes, ({ key }) => key)].flatMap(([key, queues]) =>
    liftedBy(
      'message-loss',
      about(
        /^(max-|dead-letter-|message-ttl|expires|overflow|delivery-limit)/.test(key) ? levelOfMove(options) : 'warning',
        queues,
        `the policies on ${options.to} would give these queues another ${key} than on ${options.from}`,
        `Compare the policies and operator policies of both clusters. To list the policies of ${options.to}: ${list}`,
      ),
    ),
  );
}

export const isAdministrator = (user: Definitions['users'][number]): boolean => tagsOf(user).includes('administrator');

function users({ options: { vhost, from, to }, source, target, comparison }: Judged): readonly RunFinding[] {
  const permitted = new Set([
    ...source.permissions.map(({ user }) => user),
    ...target.users.filter(isAdministrator).map(({ name }) => name),
  ]);
  const { namesakes, missing, queues } = comparison;
  const present = new Set<unknown>(target.permissions.map(({ user }) => user));
  const isNew = ({ user }: Permission) => !present.has(user);
  const bound = new Set(source.bindings.map(({ destination }) => destination));
  return [
    ...liftedBy(
      'other-users',
      about(
        'blocker',
        namesakes.filter((user) => !isAdministrator(user)),
        `${to} has users of the same name with another password hash. They would keep their passwords, and get the permissions in ${vhost}`,
        'Make sure that they are the same applications, and that their passwords work there.',
      ),
    ),
    ...about(
      'blocker',
      hasFeature(target.version, 'pbkdf2_passwords')
        ? []
        : missing.users.filter((user) => user.password_hash && user.hashing_algorithm?.includes('_pbkdf2_')),
      `RabbitMQ ${target.version} cannot check passwords that are hashed with PBKDF2, so these users could not log in on ${to}`,
      `Create each user there with its password, and then move with --allow-other-users: ${commandInCluster(to, 'add_user', ['USER'])}`,
    ),
    ...about(
      'warning',
      namesakes.filter(isAdministrator),
      `these administrators of ${to} keep their own passwords, which may differ`,
    ),
    ...about('warning', missing.users.filter(isAdministrator), `these copied users become administrators of ${to}`),
    ...about(
      'warning',
      target.permissions.filter(({ user }) => !permitted.has(user)).map(({ user = '' }) => ({ name: user })),
      `these users keep their permissions in ${vhost} on ${to}, although they have none on ${from}`,
      `To revoke them: ${commandInCluster(to, 'clear_permissions', ['USER'], { vhost })}`,
    ),
    ...about(
      'warning',
      target.handedOver ? missing.permissions.filter(isNew).map(({ user = '' }) => ({ name: user })) : [],
      `going back moves all of ${vhost} and closes it on ${from}, also for these users, who did not use it on ${to}`,
      `Their applications must switch to ${to} too.`,
    ),
    ...refusedRetries(
      source.permissions,
      vhost,
      queues.filter(({ name, type }) => type !== 'stream' && bound.has(name)).map(({ name }) => name),
    ),
  ];
}

function notCopied({ options: { vhost, from, to }, source, target, comparison }: Judged): readonly RunFinding[] {
  const isBack = target.handedOver !== undefined;
  const isMirroring = (policy: unknown) => !hasKeys({ definition: withoutKeys(asRecord(policy).definition, /^ha-/) });
  const mirroring = new Set(
    [...target.policies, ...target.operatorPolicies].filter(isMirroring).map(({ name }) => name),
  );
  const kept = comparison.settings.kept.filter((one) => !isPolicy(one) || (isBack && !mirroring.has(one.name)));
  const tags = new Map(target.users.map((user) => [user.name, tagsOf(user).toSorted().join()]));
  const permitted = new Set(source.permissions.map(({ user }) => user));
  const retagged = source.users.filter(
    (user) => permitted.has(user.name) && ![undefined, tagsOf(user).toSorted().join()].includes(tags.get(user.name)),
  );
  const [ours, theirs] = [source, target].map((side) => kindSpecs.vhosts.fields({ ...side.vhost }));
  const known = new Set(source.exchanges.map(({ name }) => name));
  const onlyBack = [
    ...['description', 'tags']
      .filter((key) => String(ours?.[key]) !== String(theirs?.[key]))
      .map((key) => `${key} of ${vhost}`),
    ...target.exchanges
      .filter((one) => !known.has(one.name) && !isOwnObject('exchanges', one))
      .map(({ name }) => `exchange ${name}`),
  ];
  const named = (names: readonly string[], advice?: string) =>
    about(
      'warning',
      names.map((name) => ({ name })),
      `these definitions differ between ${from} and ${to}, and stay as ${to} has them`,
      advice,
    );
  const ofUsers = `The limits of a user count in all virtual hosts. To compare them: ${commandInCluster(to, 'list_user_limits', [], { global: true })}`;
  return [
    // A finding shows only a few names, which must not hide a kind.
    ...[...Map.groupBy(kept, ({ kind }) => kind)].flatMap(([kind, some]) =>
      named(some.map(settingText), kind === 'user-limit' ? ofUsers : undefined),
    ),
    ...named(retagged.map(({ name }) => `tags of user ${name}`)),
    ...named(isBack ? onlyBack : []),
  ];
}

function brokenSessions(judged: Judged): readonly RunFinding[] {
  const { options, target, comparison } = judged;
  if (!hasFeature(target.version, 'mqtt_options_in_bindings')) return [];
  const { vhost, to } = options;
  const broken = new Set(target.bindings.filter(lacksOptions).map(({ destination }) => destination));
  const queues = comparison.queues.filter(({ name }) => broken.has(name));
  const remove = commandInCluster(to, 'delete_queue', [queues[0]?.name ?? ''], { vhost });
  return about(
    'blocker',
    queues,
    `${to} has copies of these MQTT 5 sessions whose bindings lack the subscription options, so their clients could not connect`,
    lines(
      'If a move is paused, abort it first, which returns their messages.',
      withPermission(
        judged,
        `Once they hold no message that you need, delete each, and the move declares it again: ${remove}`,
      ),
    ),
  );
}

/** A rehearsal blocks too: it copies the bindings, and the move would then find nothing to lose. */
const lostOptions = ({ options, comparison }: Judged): readonly RunFinding[] =>
  liftedBy(
    'reset-subscriptions',
    about(
      'blocker',
      comparison.missing.bindings
        .filter((one) => one.losesOptions)
        .map(({ destination = '' }) => ({ name: destination })),
      `these MQTT 5 sessions keep their messages, topic filters and QoS on ${options.to}, but lose the subscription options No Local, Retain As Published and Subscription Identifier`,
      'A client that uses one of these options must subscribe again after the move. Other clients notice nothing.',
    ),
  );

/** The run judges this again once the clients are out, when the counts are final and no message has moved yet. */
function fullQueues({ options, target, comparison }: Judged): readonly RunFinding[] {
  // What a closed target has may be copies, which an interrupted move has not acknowledged yet.
  const there = new Map((target.isClosed ? [] : target.queues).map((queue) => [queue.name, queue]));
  const full = comparison.queues.filter((queue) => {
    const { policy: _, ...definition } = queue.definition;
    const policy = policyDefinitionOf(definition, comparison.policiesAfter, target.version);
    const { maxLength, maxBytes, overflow } = lengthLimitsOf(definition, policy, target.version);
    const both = [queue, there.get(queue.name) ?? []].flat();
    const messages = both.reduce((sum, { counts }) => sum + (counts?.messages ?? 0), 0);
    const bytes = both.reduce((sum, one) => sum + (bytesIn(one) ?? 0), 0);
    // A quorum queue refuses messages only once it is past its limit.
    const fitting = queue.type === 'quorum' ? messages - 1 : messages;
    return overflow === 'reject-publish' && (fitting > maxLength || bytes * fitting > maxBytes * messages);
  });
  return about(
    levelOfMove(options),
    full,
    `with their unacknowledged messages, these reject-publish queues exceed their length limit, so ${options.to} would refuse the rest`,
    `Stop their publishers until the consumers have shortened them. If a policy sets the limit, you can raise it on ${options.from} instead.`,
  );
}

function routing({ options, source, target, comparison }: Judged): readonly RunFinding[] {
  const { from, to, vhost } = options;
  const known = new Set(source.queues.map(({ name }) => name));
  const lasting = target.queues.filter((queue) => isCopied(queue) && !queue.definition.auto_delete);
  const names = new Set<unknown>(lasting.map(({ name }) => name));
  const stale = comparison.staleBindings.filter(
    (one) => !isOwnObject('bindings', one) && (one.destination_type !== 'queue' || names.has(one.destination)),
  );
  return [
    ...about(
      levelOfMove(options),
      comparison.unbindable.map((binding) => ({ name: bindingText(binding) })),
      `rabbitctl cannot copy these bindings, because they match a header with a void value, or ${to} lacks their built-in exchange`,
      `Copy the rest with --definitions-only, then bind them on ${to} with an AMQP client.`,
    ),
    ...about(
      'warning',
      [...lasting.filter(({ name }) => !known.has(name)), ...stale.map((one) => ({ name: bindingText(one) }))],
      `${to} keeps queues and bindings that ${from} does not have, and they will get messages`,
      `To see them: ${commandInCluster(to, 'list_bindings', [], { vhost })}`,
    ),
  ];
}

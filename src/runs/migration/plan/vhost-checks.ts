import { printJson } from '../../../api/json.ts';
import type { Queue } from '../../../api/queues.ts';
import { type RunFinding, toVerdicts, type Verdict } from '../../../checks/preflight/verdict.ts';
import { hasStaleMirror } from '../../../checks/queue-health/mirrors.ts';
import { duration } from '../../../format/time-text.ts';
import { typeOfQueue } from '../../../queues/quorum/convert.ts';
import { currentPolicy, withDefaults } from '../../../queues/quorum/policies.ts';
import { type Change, featureOf } from '../../../queues/quorum/settings.ts';
import { permitsAll } from '../../../queues/rules/entrance.ts';
import { limitOf, mayHaveKey, policyDefinitionOf } from '../../../queues/rules/policy.ts';
import { lengthLimitsOf, overflowInMove } from '../../../queues/rules/room.ts';
import { droppableFeatures } from '../../../run-options/conversion.ts';
import { commandToType } from '../../../text/advice.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { permissionChangeText } from '../../../versions/permission-changes.ts';
import { about, advisingSelection, finding, inVhost } from '../../vhosts/findings.ts';
import { oversizedFindings } from '../../vhosts/oversized-messages.ts';
import { clientFindings } from './client-checks.ts';
import { operatorPolicyFindings } from './operator-policies.ts';
import { recordSizeFindings } from './record-size.ts';
import { routeFindings } from './route-checks.ts';
import type { MigrationSurvey, VhostSurvey } from './survey.ts';
import { returnsLate, typesOf } from './targets.ts';
import { bytesPerEntry, convertedQueues, type VhostPlan } from './vhost-plan.ts';
import { connectionLimitAdvice, windowBlockers } from './window-checks.ts';

/** Checks that the plan for one virtual host loses no message, and reports what its clients will notice. */
export function vhostVerdicts(survey: MigrationSurvey, vhost: VhostSurvey, plan: VhostPlan): readonly Verdict[] {
  const verdicts = [
    ...toVerdicts('conversion', conversion(survey, plan), 'quorum queues have all features in use'),
    ...toVerdicts('queues', queueStates(vhost, plan), 'the queues are running'),
    ...toVerdicts(
      'limits',
      [
        ...limits(vhost, plan, survey.version),
        ...overflow(survey, vhost, plan),
        ...expiry(survey, vhost, plan),
        ...windowBlockers(vhost, plan, survey.version),
        ...recordSizeFindings(survey, vhost, plan),
      ],
      'no limit or TTL endangers the messages',
    ),
    ...toVerdicts('message-size', messageSizes(survey, plan), ''),
    ...toVerdicts('routing', routeFindings(vhost, plan, survey.version), 'messages keep their routes'),
    ...toVerdicts(
      'access',
      [...access(survey, vhost, plan), ...operatorPolicyFindings(survey, vhost, plan)],
      'rabbitctl has the access that it needs',
    ),
    ...toVerdicts('clients', clientFindings(survey, vhost, plan), 'clients need no change', survey.hasStatistics),
  ];
  return verdicts.map((verdict) => inVhost(vhost.name, verdict));
}

/** `argument x-message-ttl=5000`, `policy key ha-mode="all"`. */
export function changeSubject({ source, key, value }: Change): string {
  if (value === undefined) return `${source} ${key}`;
  const label = {
    argument: 'argument',
    policy: 'policy key',
    'operator policy': 'operator policy key',
    'queue type': 'default',
  }[source];
  return `${label} ${key}=${printJson(value)}`;
}

function conversion(
  { version }: MigrationSurvey,
  { name: vhost, queues, notInherited }: VhostPlan,
): readonly RunFinding[] {
  const groups = new Map<string, { change: Change; queues: { name: string }[] }>();
  for (const queue of queues) {
    for (const change of queue.changes.filter(({ effect }) => effect === 'blocks' || effect === 'differs')) {
      const key = `${change.key} ${change.reason}`;
      if (groups.get(key)?.queues.push(queue) === undefined) groups.set(key, { change, queues: [queue] });
    }
  }
  const changes = [...groups.values()].flatMap(
    ({ change: { effect, key, value, reason, lackedBy }, queues: affected }) => {
      if (effect === 'differs') return about('warning', affected, `${reason} (${key})`);
      if (lackedBy !== undefined) {
        const command = commandToType('update_policy', [lackedBy], { vhost, set: [`${key}=${printJson(value)}`] });
        return about(
          'blocker',
          affected,
          `${reason} (${key})`,
          `Give that key to all queues of policy ${lackedBy}: ${command}`,
        );
      }
      const feature = droppableFeatures.find((name) => value !== undefined && name === featureOf(key));
      const advice = feature && `Leave these queues out with --pattern, or give the feature up with --drop ${feature}.`;
      const found = about('blocker', affected, `${reason} (${key})`, advice);
      return feature ? found.map(advisingSelection) : found;
    },
  );
  const staying = queues.filter(({ outcome, mirrored }) => outcome === 'stays' && mirrored);
  return [
    ...changes,
    ...about(
      'warning',
      notInherited,
      'queues that clients declare later are quorum queues, and will not get the keys of these policies',
      'Give them a policy with --apply-to quorum_queues.',
    ),
    ...about('warning', staying, 'mirrored queues stay classic, and will have no replicas on RabbitMQ 4').map(asMinor),
    ...finding(
      !hasFeature(version, 'quorum_message_ttl'),
      'warning',
      'messages with the property expiration will not expire: quorum queues ignore it before 3.10.0',
    ),
  ];
}

function queueStates(vhost: VhostSurvey, plan: VhostPlan): readonly RunFinding[] {
  const names = new Set(convertedQueues(plan).map(({ name }) => name));
  const converted = vhost.queues.filter(({ name = '' }) => names.has(name));
  const down = converted.filter(({ state = '' }) => ['down', 'crashed', 'stopped'].includes(state));
  // The HTTP API strips line breaks from a new name, and a URL cannot hold the dots.
  const unaddressable = converted.filter(({ name = '' }) => /^\.\.?$|[\r\n]/.test(name));
  const stale = converted.filter(hasStaleMirror);
  const consumed = new Set(vhost.consumers.map(({ queue }) => queue?.name));
  const temporary = vhost.queues.filter(
    ({ name, exclusive, auto_delete }) => exclusive || (auto_delete && consumed.has(name)),
  );
  return [
    ...about('blocker', down, 'queues are not running', `For the cause: ${commandToType('health')}`),
    ...about(
      'blocker',
      unaddressable,
      'the HTTP API cannot address queues with these names',
      'Leave them out with --pattern.',
    ).map(advisingSelection),
    ...about(
      'warning',
      stale,
      'mirrors are not synchronised, so a node failure during the move can lose messages',
      `Synchronise ${stale.length > 1 ? 'each, such as the first' : 'it'}: ${commandToType('sync_queue', [stale[0]?.name ?? ''], { vhost: vhost.name })}`,
    ),
    ...about('warning', temporary, 'exclusive and auto-delete queues vanish when their clients are disconnected').map(
      (found): RunFinding => ({ ...found, rule: 'temporary-queues' }),
    ),
    ...about(
      'warning',
      // The statistics of a nearly empty queue come and go, and hardly change the estimates.
      converted.filter(({ message_bytes, messages }) => message_bytes === undefined && (messages ?? 100) >= 100),
      'the downtime and the disk space may exceed the estimates, because the management statistics do not show the size of the messages in these queues',
    ),
  ];
}

function limits(vhost: VhostSurvey, plan: VhostPlan, version: string): readonly RunFinding[] {
  const converted = convertedQueues(plan);
  const limit = (key: string, queue: (typeof converted)[number]) =>
    limitOf(key, queue.arguments, queue.after.definition);
  const overfull = converted.filter(
    (queue) =>
      exceeds(queue.messages, limit('max-length', queue)) || exceeds(queue.bytes, limit('max-length-bytes', queue)),
  );
  const unchecked = converted.filter(
    (queue) => queue.messages === null || (queue.bytes === null && Number.isFinite(limit('max-length-bytes', queue))),
  );
  const withTtl = converted.filter((queue) => queue.messages !== 0 && Number.isFinite(limit('message-ttl', queue)));
  // A queue that refuses its excess would leave it in the holding queue for good.
  const canDrop = overfull.every(
    ({ arguments: args, after }) =>
      lengthLimitsOf({ arguments: args }, after.definition, version).overflow === 'drop-head',
  );
  const connections = Number(vhost.limits['max-connections'] ?? -1);
  return [
    ...about(
      'blocker',
      overfull,
      'queues hold more than their new length limit',
      'Let consumers shorten them, or raise the limit.',
    ).map((found): RunFinding => (canDrop ? { ...found, override: 'message-loss' } : found)),
    ...about('warning', unchecked, 'length limits were not checked, because the backlog is unknown for').map(
      (found): RunFinding => ({ ...found, unchecked: true }),
    ),
    ...about('warning', withTtl, 'the message TTL starts again when messages move'),
    ...finding(
      connections >= 0 && connections < 2,
      'blocker',
      `max-connections is ${connections}, so the shovels that move the messages cannot connect`,
      connectionLimitAdvice(vhost),
    ),
  ];
}

/** With --into, only `finish` starts shovels, and its own plan checks the messages that are left by then. */
function messageSizes(survey: MigrationSurvey, plan: VhostPlan): readonly RunFinding[] {
  const found = oversizedAmong(
    survey,
    plan.name,
    [...convertedQueues(plan), ...plan.kept].map(({ name }) => name),
  );
  if (plan.into === undefined) return found;
  return found.map(({ problem }) => ({
    level: 'warning',
    problem,
    advice: 'This will block migrate-queues finish, unless consumers have taken these messages by then.',
  }));
}

const asMinor = (found: RunFinding): RunFinding => ({ ...found, minor: true });

const exceeds = (amount: number | null, limit: number): boolean => amount !== null && amount > limit;

function overflow(
  { version, hasStatistics }: MigrationSurvey,
  vhost: VhostSurvey,
  plan: VhostPlan,
): readonly RunFinding[] {
  const filled = convertedQueues(plan).filter(({ messages }) => messages !== 0);
  const tight = filled.filter(({ messages, bytes, arguments: args, after, types }) => {
    if (types?.to === 'classic') return false;
    if (messages === null || bytes === null || !hasFeature(version, 'quorum_counts_properties')) return false;
    const limit = limitOf('max-length-bytes', args, after.definition);
    return bytes <= limit && bytes + messages * bytesPerEntry > limit;
  });
  const operatorPolicies = [...vhost.operatorPolicies, ...plan.copies.filter(({ kind }) => kind !== 'policies')];
  const dropping = filled.filter(({ arguments: args, after }) => {
    const operator = operatorPolicies.find(({ name }) => name === after.operatorPolicy)?.definition ?? {};
    return overflowInMove({ arguments: args }, after.definition, operator, version) === 'drops';
  });
  return [
    ...about(
      'blocker',
      tight,
      `quorum queues count properties and headers towards max-length-bytes, and ${bytesPerEntry} bytes of them in each message would overfill`,
      'Let consumers shorten these queues, or raise the limit.',
    ),
    ...about(
      'warning',
      hasStatistics
        ? []
        : filled.filter((queue) =>
            Number.isFinite(limitOf('max-length-bytes', queue.arguments, queue.after.definition)),
          ),
      'without the management statistics the size of a queue is unknown, so the clean-up pauses until consumers have emptied these queues with max-length-bytes',
    ),
    ...about(
      'warning',
      dropping,
      'queues drop their oldest messages if they fill up during the move, because this version or an operator policy rules out reject-publish',
    ),
  ];
}

/** An unused queue expires with its messages. While clients are out, that threatens the unselected queues too. */
function expiry({ version }: MigrationSurvey, vhost: VhostSurvey, plan: VhostPlan): readonly RunFinding[] {
  const expiresAfter = queueExpiry(vhost, version);
  if (plan.into !== undefined) {
    const expiring = vhost.queues.filter((queue) => Number.isFinite(expiresAfter(queue)));
    return about('warning', expiring, `queues expire while they are unused, here and in ${plan.into}`);
  }
  const seconds = 3 * plan.seconds;
  const consumed = new Set(vhost.consumers.map(({ queue }) => queue?.name));
  const soon = [...convertedQueues(plan), ...plan.kept].filter((queue) =>
    // A run renews the lease of a classic queue, and its messages enter a quorum queue with a short one last.
    queue.types === undefined
      ? !returnsLate(queue) && limitOf('expires', queue.arguments, queue.after.definition) < seconds * 1000
      : typesOf(queue).from === 'quorum' &&
        (queue.messages !== 0 || consumed.has(queue.name)) &&
        limitOf('expires', queue.oldArguments, queue.before.definition) < seconds * 1000,
  );
  const named = new Set(
    [...soon, ...plan.kept, ...plan.queues.filter(({ types }) => types?.to === 'classic')].map(({ name }) => name),
  );
  // The messages of a delay queue leave it before its lease ends.
  const ttlOf = (queue: Queue) => limitOf('message-ttl', queue.arguments, policyDefinitionOf(queue, vhost, version));
  const isExposed = (queue: Queue) => Number.isFinite(expiresAfter(queue)) && ttlOf(queue) >= expiresAfter(queue);
  const others = vhost.queues.filter(
    (queue) => !queue.exclusive && !queue.auto_delete && !named.has(queue.name ?? '') && isExposed(queue),
  );
  return [
    ...about(
      'blocker',
      soon,
      `queues expire in less than ${duration(seconds)}, and could be deleted during the downtime`,
      'Let consumers shorten the queues of this run, or, if a policy sets expires, raise it until the run has ended.',
    ).map((found): RunFinding => ({ ...found, override: 'message-loss' })),
    ...about(
      'warning',
      plan.kept,
      'queues that keep their type and arguments could lose messages during the downtime, so their messages move to holding queues and back too, and each TTL or delay starts again',
    ),
    ...about(
      'warning',
      others,
      'queues are deleted with their messages if clients stay disconnected for longer than the queue TTL (expires)',
    ).map(asMinor),
  ];
}

function queueExpiry(vhost: VhostSurvey, version: string): (queue: Queue) => number {
  const kinds = [vhost.policies.map(withDefaults), vhost.operatorPolicies.map(withDefaults)];
  const mayExpire = mayHaveKey(vhost, 'expires');
  return (queue) => {
    if (!mayExpire(queue)) return Number.POSITIVE_INFINITY;
    const user = { name: queue.name ?? '', type: typeOfQueue(queue) };
    const reported = [queue.policy, queue.operator_policy];
    const found = kinds.map(
      (policies, at) => currentPolicy(policies, { ...user, reported: reported[at] }, version).policy,
    );
    return Math.min(...found.map((policy) => limitOf('expires', queue.arguments, policy?.definition)));
  };
}

function access({ user, vhostNames }: MigrationSurvey, vhost: VhostSurvey, { into }: VhostPlan): readonly RunFinding[] {
  const own = vhost.permissions.find((permission) => permission.user === user);
  const grant = commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost: vhost.name });
  const { linksWithOwnLogin: links = [] } = vhost;
  const connections = vhost.connections.filter((connection) => connection.user === user);
  // The name of a connection inside a node is a process id. The HTTP API opens such ones too, to get or publish.
  const inner = connections.filter(({ name }) => name?.startsWith('<'));
  const sharing = [...connections.filter((connection) => !inner.includes(connection)), ...links];
  return [
    ...finding(
      !permitsAll(own),
      'blocker',
      `user ${user} lacks full permissions`,
      own ? `${permissionChangeText} Grant them: ${grant}` : `Grant them: ${grant}`,
    ),
    ...about(
      into === undefined ? 'blocker' : 'warning',
      sharing,
      `clients log in as ${user}, like rabbitctl, so the run cannot stop them from connecting`,
      'Give rabbitctl an administrator of its own, with --username.',
    ),
    ...about(
      'warning',
      links.length === 0 ? inner : [],
      `connections inside a node log in as ${user}, like rabbitctl`,
      'If they belong to a static shovel, stop that shovel first: the run cannot stop it from connecting.',
    ),
    ...finding(
      into !== undefined && vhostNames.includes(into),
      'blocker',
      `the queues cannot move to ${into}, which exists already`,
      'give --into a new name',
    ).map((found) => ({ ...found, separator: ': ' })),
  ];
}

/** The findings of `oversizedFindings` for the queues of a virtual host whose messages move. */
export function oversizedAmong(
  survey: MigrationSurvey,
  vhost: string,
  moved: readonly string[],
): readonly RunFinding[] {
  const names = new Set(moved);
  const backlogs = survey.vhosts.find(({ name }) => name === vhost)?.backlogs ?? [];
  return oversizedFindings(
    survey.version,
    survey.settings,
    backlogs.filter(({ name = '' }) => names.has(name)),
  );
}

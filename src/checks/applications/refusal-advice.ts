import { relaxedCheckSetting } from '../../queues/quorum/redeclaration.js';
import { changeQueueCommand, refusedArgument } from '../../queues/rules/arguments.js';
import { commandToType, lines, settingCommands } from '../../text/advice.js';
import type { Refusal } from './refusal.js';

/** Returns the known remedies for the first refusals. `vhosts` are those that exist, if known. */
export const refusalAdvice = (refusals: readonly Refusal[], vhosts: readonly string[] = []): readonly string[] => [
  ...new Map(
    refusals
      .slice(0, 5)
      .flatMap((refusal) => [...remediesFor(refusal), ...loginRemedies(refusal, vhosts)])
      .map((remedy) => [remedy, remedy]),
  ).values(),
];

function remediesFor(refusal: Refusal): readonly string[] {
  const { cause, user, vhost = '/' } = refusal;
  if (/arg 'x-queue-type'.*current is.*'quorum'/.test(cause))
    return [
      `If the clients declare no type and no delay queue with x-expires, and all durable queues of ${vhost} are quorum queues: ${setDefaultQueueType(vhost, 'quorum')}`,
      putSetting(relaxedCheckSetting, 'true', 'Otherwise'),
      ...(cause.includes('received none')
        ? [`That setting also needs a default type: ${setDefaultQueueType(vhost, 'classic')}`]
        : []),
      ...changeAdvice(refusal),
    ];
  if (cause.includes('inequivalent arg')) return changeAdvice(refusal);
  if (cause.includes('does not support global qos'))
    return [
      'A quorum queue refuses global prefetch. Give each consumer its own prefetch, or set worker_prefetch_multiplier = 0 in Celery.',
      putSetting(
        'deprecated_features.permit.global_qos',
        'false',
        'If no client is a Celery worker with tasks that wait, which would stall',
      ),
    ];
  if (/^negotiated frame_max .* is lower/.test(cause))
    return [
      'Raise frame_max in the client to 8192 or more, or upgrade amqplib to 0.10.7. No broker setting permits less.',
    ];
  const feature = /Feature `(\w+)` is deprecated/.exec(cause)?.[1];
  if (feature !== undefined) return [putSetting(`deprecated_features.permit.${feature}`, 'true', 'To permit it')];
  if (user !== undefined && /access to .* refused for user '[^:]*$/.test(cause))
    return [`Check the permissions: ${commandToType('list_user_permissions', [user])}`];
  return [];
}

function loginRemedies({ cause, user }: Refusal, vhosts: readonly string[]): readonly string[] {
  if (/only connect via localhost/.test(cause))
    return [
      lines(
        `${user ?? 'That user'} is in loopback_users, so it may connect only from the node's own machine. Give the client its own user:`,
        `  ${commandToType('add_user', ['NAME'])}`,
        `  ${commandToType('set_permissions', ['NAME', '.*', '.*', '.*'], { vhost: 'VHOST' })}`,
      ),
    ];
  const wanted = /^vhost (.*) not found$/.exec(cause)?.[1];
  if (wanted === undefined || vhosts.includes(wanted)) return [];
  const bare = (name: string) => name.replace(/%2f/gi, '/').replace(/^\/+|\/+$/g, '');
  const meant = vhosts.find((name) => bare(name) === bare(wanted));
  if (meant === undefined) return [`Compare the client's virtual host with these: ${commandToType('list_vhosts')}`];
  return [
    `The client asks for the virtual host '${wanted}', but it is called '${meant}'. Correct the client. In a URI, write amqp://HOST/${encodeURIComponent(meant)}`,
  ];
}

function changeAdvice({ cause, code, vhost: own }: Refusal): readonly string[] {
  const refused = refusedArgument(cause);
  // Other refusals repeat names that a client chose, and these can imitate this one.
  if (code !== '406' || !cause.startsWith('inequivalent arg') || !refused || refused.vhost !== own) return [];
  const { vhost, queue, key, value } = refused;
  return [
    `If the queue should be as these clients declare it, change it; it keeps its messages. The broker names only the first argument that differs, so add any others: ${changeQueueCommand(vhost, queue, { [key]: value })}`,
  ];
}

export const setDefaultQueueType = (vhost: string, type: string): string =>
  commandToType('update_vhost_metadata', [vhost], { 'default-queue-type': type });

export const putSetting = (key: string, value: string, purpose: string): string =>
  `${purpose}, change this setting when no run is open:\n${settingCommands(key, value)}`;

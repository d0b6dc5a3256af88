import { shownName, visible } from '../../format/visible.ts';
import { relaxedCheckSetting } from '../../queues/quorum/redeclaration.ts';
import { changeQueueCommand, refusedArgument } from '../../queues/rules/arguments.ts';
import { commandToType, lines, settingCommands } from '../../text/advice.ts';
import type { CheckedRefusal } from './present-state.ts';
import { type Refusal, withoutNames } from './refusal.ts';

/** Returns the known remedies for the first refusals. `vhosts` are those that exist, if known. */
export const refusalAdvice = (
  refusals: readonly CheckedRefusal[],
  vhosts: readonly string[] = [],
): readonly string[] => [
  ...new Map(
    refusals
      .slice(0, 5)
      .flatMap((refusal) => [...remediesFor(refusal), ...loginRemedies(refusal, vhosts)])
      .map((remedy) => [remedy, remedy]),
  ).values(),
];

/** A cause repeats names that a client chose, and these can imitate any other cause. So each pattern has the broker's own start. */
function remediesFor(refusal: CheckedRefusal): readonly string[] {
  const { cause, code, user, vhost = '/' } = refusal;
  if (refusal.state === 'mended')
    return [`This refusal no longer describes the broker, so let the client try again: ${visible(cause)}`];
  if (user !== undefined && lacksAccess(refusal))
    return [`Check the permissions: ${commandToType('list_user_permissions', [user])}`];
  if (/^negotiated frame_max .* is lower/.test(cause))
    return [
      'Raise frame_max in the client to 8192 or more, or upgrade amqplib to 0.10.7. No broker setting permits less.',
    ];
  if (refusal.mayBeForged)
    return [
      'On RabbitMQ 3.8, a client can forge such log entries. Check in the application that it is refused before you change anything.',
    ];
  if (/^inequivalent arg 'x-queue-type' .*: received (the value )?'undefined'[^:]*$/s.test(cause))
    return [undefinedDefault(vhost)];
  if (/^inequivalent arg 'x-queue-type' .* but current is (the value )?'quorum'( of type '\w+')?$/s.test(cause))
    return [
      `If the clients declare no type and no delay queue with x-expires, and all durable queues of ${vhost} are quorum queues: ${setDefaultQueueType(vhost, 'quorum')}`,
      putSetting(relaxedCheckSetting, 'true', 'Otherwise'),
      ...(/: received none but current is [^:]*$/.test(cause)
        ? [`That setting also needs a default type: ${setDefaultQueueType(vhost, 'classic')}`]
        : []),
      ...changeAdvice(refusal),
    ];
  if (cause.startsWith('inequivalent arg')) return changeAdvice(refusal);
  if (code === '540' && withoutNames(cause).endsWith('does not support global qos'))
    return [
      'A quorum queue refuses global prefetch. Give each consumer its own prefetch, or set worker_prefetch_multiplier = 0 in Celery.',
      putSetting(
        'deprecated_features.permit.global_qos',
        'false',
        'If no client is a Celery worker with tasks that wait, which would stall',
      ),
    ];
  const size = /^message size (\d+) is larger than (?:configured )?max size \d+$/.exec(cause)?.[1];
  if (size !== undefined) return sizeAdvice(Number(size));
  const feature = /^Feature `(\w+)` is deprecated/.exec(cause)?.[1];
  if (feature !== undefined) return [putSetting(`deprecated_features.permit.${feature}`, 'true', 'To permit it')];
  return [];
}

function sizeAdvice(bytes: number): readonly string[] {
  const smaller = 'The message is larger than max_message_size. Let the client send smaller messages.';
  if (bytes > 2 ** 29) return [`${smaller} RabbitMQ permits no limit above 512 MiB.`];
  const limit = String(2 ** Math.ceil(Math.log2(bytes)));
  return [smaller, putSetting('max_message_size', limit, 'To accept this size instead, which takes more memory')];
}

/** True if the user lacks a permission. Otherwise the broker adds a reason, such as a limit. */
export const lacksAccess = ({ cause }: Refusal): boolean =>
  /^(\w+ access refused: )?(\w+ )?access to \w+ ''$/.test(withoutNames(cause));

function loginRemedies({ cause, user }: Refusal, vhosts: readonly string[]): readonly string[] {
  if (
    /^(\S+ login refused|(connection|login) failed)[^']*''[^']* only connect via localhost$/.test(withoutNames(cause))
  )
    return [
      lines(
        `${user === undefined ? 'That user' : shownName(user)} is in loopback_users, so it may connect only from the node's own machine. Give the client its own user:`,
        `  ${commandToType('add_user', ['NAME'])}`,
        `  ${commandToType('set_permissions', ['NAME', '.*', '.*', '.*'], { vhost: 'VHOST' })}`,
      ),
    ];
  const wanted = /^vhost (.*) not found$/s.exec(cause)?.[1];
  if (wanted === undefined || vhosts.includes(wanted)) return [];
  const bare = (name: string) => name.replace(/%2f/gi, '/').replace(/^\/+|\/+$/g, '');
  const meant = vhosts.find((name) => bare(name) === bare(wanted));
  if (meant === undefined) return [`Compare the client's virtual host with these: ${commandToType('list_vhosts')}`];
  return [
    `The client asks for the virtual host '${visible(wanted)}', but it is called '${visible(meant)}'. Correct the client. In a URI, write amqp://HOST/${encodeURIComponent(meant)}`,
  ];
}

function changeAdvice({ cause, code, vhost: own }: Refusal): readonly string[] {
  const refused = refusedArgument(cause);
  // A queue's name or an argument's value that imitates the words between them could point to another queue.
  const isPlain = cause.split("' in vhost '").length === 2 && !cause.endsWith('...');
  if (code !== '406' || !isPlain || !refused || refused.vhost !== own) return [];
  const { vhost, queue, key, value, current } = refused;
  if (value === current)
    return [
      `The queue has that value of ${visible(key)} already, but was declared with another data type or without the argument. Let all clients declare it in the same way.`,
    ];
  return [
    ...(key === 'x-queue-type' && current === 'undefined' ? [undefinedDefault(vhost)] : []),
    `If the queue should be as these clients declare it, change it; it keeps its messages. The broker names only the first argument that differs, so add any others: ${changeQueueCommand(vhost, queue, { [key]: value })}`,
  ];
}

/** The broker adds the default to each declaration without a type, and then compares that text. */
const undefinedDefault = (vhost: string): string =>
  `Queues get the type "undefined" if their virtual host has that word as its default queue type. Give it a real one: ${setDefaultQueueType(vhost, 'classic')}`;

export const setDefaultQueueType = (vhost: string, type: string): string =>
  commandToType('update_vhost_metadata', [vhost], { 'default-queue-type': type });

export const putSetting = (key: string, value: string, purpose: string): string =>
  `${purpose}, change this setting when no rabbitctl operation, such as an upgrade, is running or paused:\n${settingCommands(key, value)}`;

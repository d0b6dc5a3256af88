import type { Refusal } from '../checks/applications/refusal.js';
import { commandToType, lines } from '../text/advice.js';

/**
 * Returns the remedy for a client that lacks a password, a permission, a queue or an exchange. A run does not advise
 * these, because there the object existed a moment ago, and a new one would hide its loss.
 */
export function missingAccessAdvice({ cause, user, vhost = '/' }: Refusal): readonly string[] {
  if (user === undefined || user === 'none') return [];
  if (/ - invalid credentials/.test(cause))
    return [
      lines(
        `The password is wrong, or ${user} does not exist: correct the client. List the users: ${commandToType('list_users')}`,
        `Or set its password, which locks out clients with the old one: ${commandToType('change_password', [user])}`,
      ),
    ];
  const closed = /^access to vhost '(.*)' refused for user '.*'$/.exec(cause)?.[1];
  if (closed !== undefined)
    return [
      `If ${user} should use ${closed}, grant access; narrower patterns allow less: ${commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost: closed })}`,
    ];
  if (/access to (queue|exchange) .* refused for user '[^:]*$/.test(cause))
    return [
      `If ${user} should have that access, widen its present patterns, and put them in place of the last three words: ${commandToType('set_permissions', [user, 'CONFIGURE', 'WRITE', 'READ'], { vhost })}`,
    ];
  const [, kind, name] = /^no (queue|exchange) '(.+)' in vhost '/.exec(cause) ?? [];
  if (name === undefined || name.startsWith('amq.')) return [];
  const declare =
    kind === 'queue'
      ? commandToType('declare_queue', [name], { vhost })
      : commandToType('declare_exchange', [name], { vhost, type: 'TYPE' });
  return [
    `Check the client's spelling and virtual host, or start the application that declares ${name}. If none does: ${declare}`,
  ];
}

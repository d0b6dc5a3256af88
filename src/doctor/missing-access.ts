import { type Refusal, withoutNames } from '../checks/applications/refusal.ts';
import { lacksAccess } from '../checks/applications/refusal-advice.ts';
import { shownName } from '../format/visible.ts';
import { commandToType, lines } from '../text/advice.ts';
import { permissionChangeText } from '../versions/permission-changes.ts';

/**
 * Returns the remedy for a client that lacks a password, a permission, a queue or an exchange. A run does not advise
 * these, because there the object existed a moment ago, and a new one would hide its loss.
 */
export function missingAccessAdvice(refusal: Refusal): readonly string[] {
  const { cause, code, user, vhost = '/', mayBeForged } = refusal;
  if (user === undefined || user === 'none' || mayBeForged) return [];
  const who = shownName(user);
  if (/^(\S+ login refused|connection failed): [^']*'' - invalid credentials$/.test(withoutNames(cause)))
    return [
      lines(
        `The password is wrong, or ${who} does not exist: correct the client. List the users: ${commandToType('list_users')}`,
        `Or set its password, which locks out clients with the old one: ${commandToType('change_password', [user])}`,
      ),
    ];
  if (cause === `access to vhost '${vhost}' refused for user '${user}'`)
    return [
      `If ${who} should use ${shownName(vhost)}, grant access; narrower patterns allow less: ${commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost })}`,
    ];
  if (lacksAccess(refusal) && /access to (queue|exchange) /.test(withoutNames(cause)))
    return [
      `If ${who} should have that access, widen its permissions. ${permissionChangeText} Replace CONFIGURE, WRITE and READ with patterns that include its present ones: ${commandToType('set_permissions', [user, 'CONFIGURE', 'WRITE', 'READ'], { vhost })}`,
    ];
  const [, kind, name] = /^no (queue|exchange) '(.+)' in vhost '.*'$/s.exec(cause) ?? [];
  if (code !== '404' || name === undefined || name.startsWith('amq.')) return [];
  const declare =
    kind === 'queue'
      ? commandToType('declare_queue', [name], { vhost })
      : commandToType('declare_exchange', [name], { vhost, type: 'TYPE' });
  return [
    `Check the client's spelling and virtual host, or start the application that declares ${shownName(name)}. If none does: ${declare}`,
  ];
}

import {
  type CheckedRefusal,
  isClosedVhost,
  isWrongLogin,
  missingObject,
  type PresentState,
  stateOfUser,
} from '../checks/applications/present-state.ts';
import { withoutNames } from '../checks/applications/refusal.ts';
import { lacksAccess } from '../checks/applications/refusal-advice.ts';
import type { Branch } from '../checks/doctor-item.ts';
import type { Node } from '../cluster/cluster.ts';
import { shownName } from '../format/visible.ts';
import { commandToType, lines, throughNodeTool } from '../text/advice.ts';
import { permissionChangeText } from '../versions/permission-changes.ts';

/**
 * Returns the remedy for a client that lacks a password, a permission, a queue or an exchange. A run does not advise
 * these, because there the object existed a moment ago, and a new one would hide its loss.
 */
export function missingAccessAdvice(refusal: CheckedRefusal): readonly string[] {
  const { cause, user, vhost = '/', mayBeForged, state } = refusal;
  if (user === undefined || user === 'none' || mayBeForged || state === 'mended') return [];
  const who = shownName(user);
  if (isWrongLogin(refusal) || state === 'no_user' || state === 'no_default_user') return [userAdvice(user, state)];
  if (isClosedVhost(refusal))
    return [
      `If ${who} should use ${shownName(vhost)}, grant access; narrower patterns allow less: ${commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost })}`,
    ];
  if (lacksAccess(refusal) && /access to (queue|exchange) /.test(withoutNames(cause)))
    return [
      `If ${who} should have that access, widen its permissions. ${permissionChangeText} Replace CONFIGURE, WRITE and READ with patterns that include its present ones: ${commandToType('set_permissions', [user, 'CONFIGURE', 'WRITE', 'READ'], { vhost })}`,
    ];
  const { kind, name } = missingObject(refusal) ?? {};
  if (name === undefined) return [];
  const declare =
    kind === 'queue'
      ? commandToType('declare_queue', [name], { vhost })
      : commandToType('declare_exchange', [name], { vhost, type: 'TYPE' });
  return [
    `Check the client's spelling and virtual host, or start the application that declares ${shownName(name)}. If none does: ${declare}`,
  ];
}

/** Replaces the advice for rabbitctl's own refused login if the node's tool says that its user does not exist. */
export async function withMissingLogin(http: Branch, node: Node): Promise<Branch> {
  const refused = http.items.find(({ name, level }) => name === 'login' && level === 'failed');
  const user = refused && (await node.login?.username());
  // guest is only the default, and no user to create for remote access.
  const state = user && user !== 'guest' ? await stateOfUser(node, user) : undefined;
  if (!user || state === undefined || state === 'user_exists') return http;
  const advice = throughNodeTool(node.name, () => userAdvice(user, state, 'administrator'));
  return { ...http, items: http.items.map((item) => (item === refused ? { ...item, advice } : item)) };
}

/** Returns the remedy for a refused password. A new user gets `tag`, if it needs one. */
function userAdvice(user: string, state: PresentState | undefined, tag?: string): string {
  const who = shownName(user);
  const list = `List the users: ${commandToType('list_users')}`;
  const change = `Or set its password, which locks out clients with the old one: ${commandToType('change_password', [user])}`;
  if (state === 'user_exists')
    return lines(
      `The user ${who} exists now. If the client is still refused, its password is wrong: correct the client.`,
      change,
    );
  if (state === undefined)
    return lines(`The password is wrong, or ${who} does not exist: correct the client. ${list}`, change);
  return lines(
    `The user ${who} does not exist. ${list}`,
    state === 'no_default_user' &&
      'It is the default_user, but a blank node that loads definitions at boot creates no default user. Add it to those definitions too.',
    'If the name is right, create the user. On a terminal, the first command asks for its password:',
    `  ${commandToType('add_user', [user])}`,
    tag !== undefined && `  ${commandToType('set_user_tags', [user, tag])}`,
    `  ${commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost: 'VHOST' })}`,
  );
}

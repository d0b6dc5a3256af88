import { LoginRefused } from '../api/errors.ts';
import { getCurrentUser } from '../api/users.ts';
import type { NodeSettings, Settings } from '../config/settings.ts';
import { NotPermitted } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import type { Cluster } from './cluster.ts';

/** Called after the command. Returns advice on how to log in from now on; empty if the login is unaffected. */
export type LoginAdvice = () => Promise<readonly string[]>;

/** The target of a command's change. */
export interface UserChange {
  /** Undefined: any user. */
  readonly username: unknown;
  /** The virtual host in which the user's permissions are cleared. */
  readonly vhost: unknown;
}

/**
 * Call this before a command that changes users: the node's name may be inaccessible afterwards. Neither this nor the
 * returned function throws, so a successful command never appears to fail.
 */
export async function watchLogin(cluster: Cluster, settings: Settings, change: UserChange): Promise<LoginAdvice> {
  const userOf = async ({ api: { username }, name }: NodeSettings) =>
    typeof username.value === 'string' ? username.value : printedUser(cluster, name.value);
  const users = await Promise.all(settings.nodes.map(userOf));
  const isAffected = ({ api }: NodeSettings, index: number) =>
    api.token.value === undefined && (change.username === undefined || change.username === users[index]);
  if (!settings.nodes.some(isAffected)) return async () => [];
  await cluster.target().catch(() => undefined);
  const previous = await currentRights(cluster);
  // The login already fails (such as guest from another machine), so the node tool is used before and after.
  if (previous === 'none') return async () => [];
  return async () => {
    const { name } = await cluster.answering().catch(() => ({ name: '' }));
    const node = settings.nodes.find((candidate) => candidate.name.value === name) ?? settings.nodes[0];
    const index = settings.nodes.indexOf(node);
    const user = users[index];
    if (user === undefined || !isAffected(node, index)) return [];
    if (change.username !== undefined && typeof change.vhost === 'string')
      return lostPermissionsAdvice(user, change.vhost);
    const remaining = await currentRights(cluster);
    return remaining === previous
      ? []
      : lostLoginAdvice(remaining, user, node.api, settings.apiOnly.value ? undefined : name);
  };
}

/** The name from a node's `username_command`. Undefined if that fails, which the first request then reports. */
async function printedUser({ nodes }: Cluster, name: string | undefined): Promise<string | undefined> {
  const node = nodes.find((candidate) => candidate.name === name) ?? nodes[0];
  return node?.login?.username().catch(() => undefined);
}

const lostPermissionsAdvice = (user: string, vhost: string): readonly string[] => [
  `rabbitctl itself logs in as "${user}": in virtual host "${vhost}" it can no longer declare queues, publish or get messages.`,
  `To restore full permissions: ${commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost })}`,
];

/** `node` is the node whose tool can run without a login; undefined if access to its machine is forbidden. */
function lostLoginAdvice(
  remaining: LoginRights,
  user: string,
  api: NodeSettings['api'],
  node: string | undefined,
): readonly string[] {
  const onNode = (label: string, ...words: readonly string[]) =>
    node?.includes('@') ? [`${label}: ${commandToType('on-node', ['rabbitmqctl', ...words], { node })}`] : [];
  if (remaining === 'all') return [];
  if (remaining === 'fewer')
    return [
      `User "${user}", which rabbitctl itself logs in as, is no longer an administrator.`,
      `Log in as another user (currently set by ${api.username.origin}).`,
      ...onNode('Or restore the tag', 'set_user_tags', user, 'administrator'),
    ];
  return [
    `The broker no longer accepts rabbitctl's login as user "${user}".`,
    credentialsHint(api),
    ...onNode('This works without a login', 'list_users'),
  ];
}

type LoginRights = 'all' | 'fewer' | 'none';

/** Returns the login's current rights; `all` if they cannot be determined. */
async function currentRights({ api }: Cluster): Promise<LoginRights> {
  try {
    return (await getCurrentUser(api)).tags.includes('administrator') ? 'all' : 'fewer';
  } catch (error) {
    if (error instanceof LoginRefused) return 'none';
    return error instanceof NotPermitted ? 'fewer' : 'all';
  }
}

/** Where the user name and the password come from. */
function credentialsHint({ username, password, credentialsGiven }: NodeSettings['api']): string {
  if (!credentialsGiven)
    return 'Specify another user: --username and --password-file, or username and password_file in the config file.';
  const file = password.value.from === 'file' ? ` (file ${password.value.file})` : '';
  return `Update the credentials: the user name is set by ${username.origin}, the password by ${password.origin}${file}.`;
}

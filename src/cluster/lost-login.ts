import { commandToType } from '../advice.js';
import { LoginRefused } from '../api/errors.js';
import { getOwnUser } from '../api/who-am-i.js';
import type { NodeSettings, Settings } from '../config/settings.js';
import { NotPermitted } from '../errors.js';
import type { Cluster } from './cluster.js';

/** Asked after the command: lines that say how to log in from now on. Empty where the login is as good as before. */
export type LostLogin = () => Promise<readonly string[]>;

/** What a command changes. */
export interface Change {
  /** Undefined: any user. */
  readonly username: unknown;
  /** It takes the user's permissions there. */
  readonly vhost: unknown;
}

/**
 * Called before a command that changes users, as a node may not tell us its name afterwards. Neither function throws: a command
 * that succeeded must not look failed.
 */
export async function watchLogin(cluster: Cluster, settings: Settings, change: Change): Promise<LostLogin> {
  const isOwn = ({ api }: NodeSettings) =>
    api.token.value === undefined && (change.username === undefined || change.username === api.username.value);
  if (!settings.nodes.some(isOwn)) return async () => [];
  await cluster.target().catch(() => undefined);
  const had = await rightsLeft(cluster);
  // Such as guest from another machine: the node's own tool does the work, and goes on doing it.
  if (had === 'none') return async () => [];
  return async () => {
    const { name } = await cluster.answering().catch(() => ({ name: '' }));
    const node = settings.nodes.find((one) => one.name.value === name) ?? settings.nodes[0];
    if (!isOwn(node)) return [];
    if (typeof change.vhost === 'string') return withoutPermissions(node.api.username.value, change.vhost);
    const left = await rightsLeft(cluster);
    return left === had ? [] : linesFor(left, node.api, settings.apiOnly.value ? undefined : name);
  };
}

const withoutPermissions = (user: string, vhost: string): readonly string[] => [
  `rabbitctl itself logs in as "${user}": in virtual host "${vhost}" it can no longer declare queues, publish or get messages.`,
  `To give all permissions back: ${commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost })}`,
];

/** `node` is where the node's own tool can do without a login; undefined where we may not go to its machine. */
function linesFor(left: Rights, api: NodeSettings['api'], node: string | undefined): readonly string[] {
  const user = api.username.value;
  const onNode = (what: string, ...words: readonly string[]) =>
    node?.includes('@') ? [`${what}: ${commandToType('on-node', ['rabbitmqctl', ...words], { node })}`] : [];
  if (left === 'all') return [];
  if (left === 'fewer')
    return [
      `User "${user}", which rabbitctl itself logs in as, is no administrator any more.`,
      `Name another user in its place (set by ${api.username.origin}).`,
      ...onNode('Or give the tag back', 'set_user_tags', user, 'administrator'),
    ];
  return [
    `The broker no longer accepts the login of rabbitctl itself, user "${user}".`,
    placesOf(api),
    ...onNode('What works without a login', 'list_users'),
  ];
}

type Rights = 'all' | 'fewer' | 'none';

/** What the broker still lets us do: all, too, where it does not say. */
async function rightsLeft({ api }: Cluster): Promise<Rights> {
  try {
    return (await getOwnUser(api)).tags.includes('administrator') ? 'all' : 'fewer';
  } catch (error) {
    if (error instanceof LoginRefused) return 'none';
    return error instanceof NotPermitted ? 'fewer' : 'all';
  }
}

/** Where the user name and the password come from. */
function placesOf({ username, password, credentialsGiven }: NodeSettings['api']): string {
  if (!credentialsGiven)
    return 'Name another user: --username and --password-file, or username and password_file in the config file.';
  const file = password.value.from === 'file' ? ` (file ${password.value.file})` : '';
  return `Correct them where they are set: the user name by ${username.origin}, the password by ${password.origin}${file}.`;
}

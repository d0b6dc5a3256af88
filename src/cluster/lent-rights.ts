import { tagHint } from '../api/errors.ts';
import { getCurrentUser } from '../api/users.ts';
import { asUnknown, NotOverHttp, NotPermitted, Unavailable } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import type { Cluster } from './cluster.ts';

/** A change that a node tool is about to make in place of HTTP, and what HTTP would demand for it. */
export interface Change {
  readonly command: string;
  readonly tag: string;
  readonly queue?: { readonly vhost: string; readonly name: string; readonly permission: string } | undefined;
  /** It deletes something, so a node is asked for the rights if HTTP does not answer. */
  readonly isRisky: boolean;
}

/** A node tool checks no rights, so it must not make a change that the given login may not make. Throws NotPermitted. */
export async function refuseLentRights(cluster: Cluster, change: Change, httpError: unknown): Promise<void> {
  const { command, tag, queue } = change;
  if (httpError instanceof NotOverHttp) {
    if (queue !== undefined && httpError.cause instanceof NotPermitted) throw httpError.cause;
    const user = await getCurrentUser(cluster.api).catch((error: unknown) => {
      if (!(error instanceof Unavailable)) throw error;
    });
    // A node knows the permissions only of its own users, and not those from LDAP or a token.
    const needed = queue === undefined ? tag : 'administrator';
    if (user !== undefined && !hasTag(user.tags, needed)) {
      const problem = `${httpError.message}, and user "${user.name}" may not run ${command} through the node tool`;
      throw new NotPermitted(problem, { hint: tagHint(needed, user.name) });
    }
    if (user !== undefined && queue === undefined) return;
  }
  const username = change.isRisky ? await cluster.nodes[0]?.login?.username() : undefined;
  const rights = username ? await askNodes(cluster, username, queue) : undefined;
  if (!username || rights === undefined || (hasTag(rights.tags, tag) && rights.mayUseQueue)) return;
  const listing = commandToType('list_user_permissions', [username], { username: 'ADMINISTRATOR' });
  throw new NotPermitted(`user "${username}" may not run ${command}, so rabbitctl does not use the node tool for it`, {
    hint: hasTag(rights.tags, tag)
      ? `The user needs the permission ${queue?.permission} for the queue. To list its permissions: ${listing}`
      : tagHint(tag, username),
  });
}

/** Returns undefined if no node runs, or if the user does not exist there, as on a new node. */
async function askNodes(cluster: Cluster, username: string, queue: Change['queue']) {
  const binary = (text: string) => `base64:decode("${Buffer.from(text).toString('base64')}")`;
  const mayUseQueue =
    queue &&
    `rabbit_auth_backend_internal:check_resource_access({auth_user, Name, [], none},
      rabbit_misc:r(${binary(queue.vhost)}, queue, ${binary(queue.name)}), ${queue.permission}, #{})`;
  const expression = `true = rabbit:is_running(), Name = ${binary(username)},
    case rabbit_auth_backend_internal:lookup_user(Name) of
      {ok, User} -> {element(4, User), ${mayUseQueue ?? 'true'}};
      _ -> unknown
    end.`.replace(/\n\s*/g, ' ');
  for (const node of new Set([await cluster.answering(), ...cluster.nodes])) {
    const output = await node.tool('rabbitmqctl', ['eval', expression], { quiet: true }).catch(asUnknown);
    if (output?.code !== 0) continue;
    const [, tags, answer] = /^\{\[(.*)\],\s*(\w+)\}$/s.exec(output.stdout.trim()) ?? [];
    return tags === undefined ? undefined : { tags: tags.match(/\w+/g) ?? [], mayUseQueue: answer === 'true' };
  }
  return undefined;
}

const hasTag = (tags: readonly string[], needed: string): boolean =>
  ['administrator', needed, ...(needed === 'management' ? ['monitoring', 'policymaker'] : [])].some((tag) =>
    tags.includes(tag),
  );

import { getCurrentUser, setsOwnPermissions } from '../api/users.ts';
import { listVhosts } from '../api/vhosts.ts';
import { firstNode } from '../checks/facts/node-queries.ts';
import { answering, type Snapshot } from '../checks/facts/snapshot.ts';
import { type HealthFinding, joinNames, type NotChecked, subjectsNamed } from '../checks/finding.ts';
import type { Node } from '../cluster/cluster.ts';
import { asUnknown } from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';
import { andMore } from '../text/first-few.ts';

/** Warns of virtual hosts that were to be checked, but are hidden from the user or do not exist. */
export async function accessFindings(
  snapshot: Snapshot,
  notChecked: readonly NotChecked[],
  skipped: readonly string[],
): Promise<readonly HealthFinding[]> {
  const [first] = answering(snapshot.nodes);
  if (first === undefined || skipped.includes('access')) return [];
  const unseen = notChecked.flatMap(({ check, hidden = [] }) => (skipped.includes(check) ? [] : hidden));
  const hidden = [...new Set(unseen)].toSorted();
  return [
    ...(hidden.length === 0 ? [] : [await hiddenFinding(first.node, hidden)]),
    ...(await missingFindings(snapshot)),
  ];
}

async function hiddenFinding({ api }: Node, hidden: readonly string[]): Promise<HealthFinding> {
  const user = await getCurrentUser(api).catch(asUnknown);
  const name = user?.name ?? 'USER';
  const username = setsOwnPermissions(user) ? undefined : 'ADMINISTRATOR';
  const grant = (vhost: string) =>
    user?.isExternal
      ? `In the backend that authenticates this user, grant access to ${vhost}. For OAuth 2, that is a scope such as rabbitmq.read:${encodeURIComponent(vhost)}/none`
      : `Grant access without any right to configure, write or read: ${commandToType('set_permissions', [name, '^$', '^$', '^$'], { vhost, username })}`;
  return {
    check: 'access',
    level: 'warning',
    objects: subjectsNamed('vhost', hidden),
    problem: `user "${name}" has no permissions in ${vhostsText(hidden)}, so problems there cannot be seen`,
    advice: lines(
      ...hidden.slice(0, 5).map(grant),
      ...andMore(hidden.length - 5),
      'Or name the virtual hosts to check, with --vhosts or with health.vhosts in the config file.',
    ),
  };
}

async function missingFindings(snapshot: Snapshot): Promise<readonly HealthFinding[]> {
  const { vhosts } = snapshot;
  if (vhosts === undefined) return [];
  const { found } = await firstNode(snapshot, 'access', async ({ node }) => {
    const existing = new Set((await listVhosts(node.api, ['name'])).map(({ name }) => name));
    const missing = vhosts.filter((name) => !existing.has(name));
    if (missing.length === 0) return [];
    const problem = `${vhostsText(missing)} should be checked, but ${missing.length === 1 ? 'does' : 'do'} not exist`;
    const advice = `Correct --vhosts, or health.vhosts in the config file. To see the names: ${commandToType('list_vhosts')}`;
    return [{ check: 'access', level: 'warning', objects: subjectsNamed('vhost', missing), problem, advice }];
  });
  return found;
}

const vhostsText = (names: readonly string[]): string =>
  `the virtual host${names.length === 1 ? '' : 's'} ${joinNames(names)}`;

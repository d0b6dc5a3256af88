import { visible } from '../format/visible.ts';
import { andMore, joinFirst } from '../text/first-few.ts';
import type { Login, Reach } from './first-contact.ts';

/** Says what works for each member, and which commands the rest would unlock. `doctor` is the command to advise. */
export function reachReport(
  login: Login,
  members: readonly Reach[],
  way: 'SSH' | 'exec' | undefined,
  doctor: string | undefined,
  asAdministrator: (...words: string[]) => string,
) {
  const { user, url, version, seesMembers } = login;
  const width = Math.max(4, ...members.map(({ node }) => node.length));
  const row = (node: string, http: string, ssh: string) => `${node.padEnd(width)}  ${http.padEnd(6)}  ${ssh}`;
  const word = (failure: unknown) => (failure === undefined ? 'works' : 'fails');
  const explain = (channel: 'http' | 'ssh', title: string, unlocked: string) => {
    const failed = members.flatMap((member) =>
      member[channel] ? [{ node: member.node, error: member[channel] }] : [],
    );
    if (failed.length === 0) return [];
    const hint = failed[0]?.error.hint?.split('\n') ?? [];
    const reasons = [...failed.map(({ node, error }) => `${node}: ${error.message}`), ...hint];
    return ['', `${title} to every member would let you use ${unlocked}.`, ...reasons.map((line) => `  ${line}`)];
  };
  const bySsh =
    'stop_app, start_app, reset, join_cluster, plugins, log_tail, backup, add-node, rolling-restart and rolling-upgrade';
  const problems = [
    ...explain('http', 'HTTP', 'failover, and health and rolling-restart for the whole cluster'),
    ...(way ? explain('ssh', way === 'SSH' ? way : 'Access by exec', bySsh) : []),
  ];
  return [
    `Logged in to RabbitMQ ${version} at ${url} as ${user.name} (${user.tags.join(', ')}).`,
    ...(login.isBalanced ? ['Several nodes answer there, so it is a load balancer.'] : []),
    '',
    row('node', 'HTTP', way ?? 'SSH'),
    ...members.map(({ node, http, ssh }) => row(node, word(http), way ? word(ssh) : 'not tried')),
    ...problems,
    ...(problems.length > 0 && doctor ? ['', `To find the causes: ${doctor}`] : []),
    ...(way ? [] : ['', `Without --api-only, SSH would unlock ${bySsh}.`]),
    ...(seesMembers && login.hidden.length === 0 ? [] : ['', ...accessAdvice(login, asAdministrator)]),
  ].map(visible);
}

/** Leads to a user who sees everything and can change nothing. Existing tags and permissions stay. */
function accessAdvice({ user, seesMembers, hidden }: Login, type: (...words: string[]) => string): readonly string[] {
  const why = seesMembers
    ? `This user has no permissions in ${joinFirst(
        hidden.map((name) => JSON.stringify(name)),
        5,
      )}. Lists omit what is there, and health warns of that.`
    : 'The tag monitoring would show the other members, and let you use list_nodes, cluster_status, health and watch.';
  if (user.isExternal)
    return [why, 'Grant that in the backend that authenticates the user. Permissions without any rights are enough.'];
  if (!seesMembers)
    return [why, `An administrator can add it: ${type('set_user_tags', user.name, ...user.tags, 'monitoring')}`];
  return [
    why,
    'An administrator can grant access without any right to configure, write or read:',
    ...hidden
      .slice(0, 5)
      .map((vhost) => `  ${type('set_permissions', `--vhost=${vhost}`, user.name, '^$', '^$', '^$')}`),
    ...andMore(hidden.length - 5, '  '),
  ];
}

import type { Login, Reach } from '../../cluster/first-contact.js';
import { visible } from '../../format/visible.js';

/** Says what works for each member, and which commands the rest would unlock. `doctor` is the command to advise. */
export function reachReport(
  login: Login,
  members: readonly Reach[],
  way: 'SSH' | 'exec' | undefined,
  doctor: string | undefined,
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
  const isAdministrator = user.tags.includes('administrator');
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
    ...(seesMembers
      ? []
      : [
          '',
          'The tag monitoring would show the other members, and let you use list_nodes, cluster_status, health and watch.',
        ]),
    ...(isAdministrator
      ? []
      : [
          '',
          'The tag administrator would let you use add_user, set_permissions, export_definitions and the operations.',
        ]),
  ].map(visible);
}

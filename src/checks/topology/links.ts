import { type FederationLink, listFederationLinks, listShovels, type Shovel } from '../../api/links.js';
import { type ManagementApi, path } from '../../api/management-api.js';
import type { Parameter } from '../../api/parameters.js';
import { expectList } from '../../api/shapes.js';
import { getCurrentUser } from '../../api/users.js';
import type { Node } from '../../cluster/cluster.js';
import { vhostsOfHiddenShovels } from '../../cluster/visibility.js';
import { NotFound } from '../../errors.js';
import { commandToType } from '../../text/advice.js';
import { hideSecrets } from '../../text/hide-secrets.js';
import { hiddenVhostsReason } from '../facts/missing-data.js';
import { firstNode } from '../facts/node-queries.js';
import { answering, type Snapshot } from '../facts/snapshot.js';
import {
  type HealthFinding,
  joinTexts,
  mergeOutcomes,
  notChecked,
  type Outcome,
  outcome,
  queueName,
} from '../finding.js';

/** Finds shovels that do not run. */
export const checkShovels = (snapshot: Snapshot): Promise<Outcome> =>
  withPlugin(snapshot, 'shovels', 'shovel', async ({ api, name: asked }, nodes, hide) => {
    const [reported, defined] = await Promise.all([listShovels(api), definedShovels(api)]);
    const unreported = (defined ?? []).some(({ vhost }) => reported.every((one) => one.vhost !== vhost));
    const hidden = unreported ? await vhostsOfHiddenShovels(api, reported) : [];
    hide(hidden);
    // A shovel that has moved leaves its last state on the former node, and one that keeps crashing may have no state.
    const running = new Set(reported.filter(({ state = '' }) => !stoppedStates.includes(state)).map(keyOf));
    const all = new Map([...(defined ?? []), ...reported].map((one): [string, Shovel] => [keyOf(one), { ...one }]));
    // The state of a deleted shovel lingers.
    const keys = defined && new Set(defined.map(keyOf));
    const exists = (one: Shovel) => one.type === 'static' || (keys?.has(keyOf(one)) ?? true);
    const isStopped = (one: Shovel) => !running.has(keyOf(one)) && !hidden.includes(one.vhost ?? '');
    return shovelFindings(
      [...all.values()].filter((one) => exists(one) && isStopped(one) && !isOfRun(one.vhost, one.name)),
      asked,
      nodes,
    );
  });

/** Finds federation links that do not run. */
export const checkFederation = (snapshot: Snapshot): Promise<Outcome> =>
  withPlugin(snapshot, 'federation', 'federation', async ({ api }) => {
    const links = await listFederationLinks(api);
    const running = new Set(links.filter(({ status }) => status === 'running').map(linkText));
    return linkFindings(
      links.filter((link) => !running.has(linkText(link)) && !isOfRun(link.vhost, String(link.upstream))),
    );
  });

/** `flow` and `blocked` are states of a shovel that runs. */
const stoppedStates = ['starting', 'terminated'];

/** A run watches its own shovels and upstreams, and takes a shovel that is gone for one that has moved its messages. */
const isOfRun = (vhost = '', name = ''): boolean =>
  /^rabbitctl-(move|migrate)\./.test(name) || vhost.startsWith('rabbitctl-measure-');

const keyOf = ({ vhost, name }: Shovel | Parameter): string => `${vhost}\0${name}`;

/** Asks nothing if no node has enabled the plugin. Only its management plugin reports the states. */
async function withPlugin(
  snapshot: Snapshot,
  check: 'shovels' | 'federation',
  plugin: string,
  find: (
    node: Node,
    running: readonly string[],
    hide: (vhosts: readonly string[]) => void,
  ) => Promise<readonly HealthFinding[]>,
): Promise<Outcome> {
  const rows = answering(snapshot.nodes)[0]?.view.filter(({ running }) => running) ?? [];
  if (rows.every(({ enabled_plugins: names }) => names?.every((name) => !name.includes(plugin)))) return outcome([]);
  const running = rows.flatMap(({ name }) => name ?? []);
  const reasons: string[] = [];
  const asked = await firstNode(snapshot, check, async ({ node }) => {
    try {
      const hidden: string[] = [];
      const found = await find(node, running, (vhosts) => hidden.push(...vhosts));
      hidden.push(...((await snapshot.hiddenVhosts?.()) ?? []));
      if (hidden.length > 0) reasons.push(hiddenVhostsReason(hidden));
      return found;
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      reasons.push(`the plugin rabbitmq_${plugin}_management is disabled`);
      return [];
    }
  });
  return mergeOutcomes([asked, ...reasons.map((reason) => notChecked([check], reason))]);
}

/** Undefined for the tag monitoring, which may not read the definitions. The server would log each attempt. */
async function definedShovels(api: ManagementApi): Promise<readonly Parameter[] | undefined> {
  const { tags } = await getCurrentUser(api);
  if (!tags.includes('administrator') && !tags.includes('policymaker')) return undefined;
  return expectList(api, await api.request('GET', path`parameters/shovel`, { query: { columns: 'vhost,name' } }));
}

/** A reason may be a stack trace, and may quote a URI. */
function reasonText(state: unknown, reason: unknown): string {
  if (reason === undefined) return String(state);
  const text = hideSecrets(String(reason)).replace(/\s+/g, ' ');
  return `${state}: ${text.slice(0, 200)}${text.length > 200 ? '…' : ''}`;
}

function shovelFindings(stopped: readonly Shovel[], asked: string, nodes: readonly string[]): readonly HealthFinding[] {
  const [first] = stopped;
  if (first === undefined) return [];
  const shown = joinTexts(
    stopped,
    ({ vhost, name, state = 'no node reports it', reason }) =>
      `${queueName(vhost, name)} (${reasonText(state, reason)})`,
  );
  const status = commandToType('shovel_status', [], { node: first.node ?? asked });
  const logs = (first.node === undefined ? nodes : [first.node]).map((node) => commandToType('log_tail', [], { node }));
  const log =
    logs.length === 1
      ? `The log has each attempt: ${logs[0]}`
      : ['One of these logs has each attempt:', ...logs].join('\n  ');
  return [
    {
      check: 'shovels',
      level: 'warning',
      objects: stopped.map(({ vhost, name = '' }) => ({ kind: 'parameter', vhost, name })),
      problem: `shovels do not run: ${shown}`,
      advice:
        first.type === 'static'
          ? `Check its URIs, logins and queues in advanced.config. ${log}`
          : `See its state: ${status}\n${log}\nCheck the URIs, logins and queues of both ends. This prints passwords: ${commandToType('list_parameters', [], { vhost: first.vhost })}\nIf it is no longer needed: ${commandToType('clear_parameter', ['shovel', first.name ?? ''], { vhost: first.vhost })}`,
    },
  ];
}

const linkText = ({ type, vhost, exchange, queue, upstream }: FederationLink): string =>
  `${type} ${queueName(vhost, String(exchange ?? queue))} from upstream ${upstream}`;

function linkFindings(stopped: readonly FederationLink[]): readonly HealthFinding[] {
  const [first] = stopped;
  if (first === undefined) return [];
  const shown = joinTexts(stopped, (link) => `${linkText(link)} (${reasonText(link.status, link.error)})`);
  return [
    {
      check: 'federation',
      level: 'warning',
      objects: stopped.map(({ vhost, exchange, queue }) => ({
        kind: exchange === undefined ? 'queue' : 'exchange',
        vhost,
        name: String(exchange ?? queue),
      })),
      problem: `links do not run: ${shown}`,
      advice: `A link tries again by itself. See its URI and error: ${commandToType('federation_status', [], { node: first.node })}\nThe log has each attempt: ${commandToType('log_tail', [], { node: first.node })}\nCheck the login of its upstream. This prints passwords: ${commandToType('list_parameters', [], { vhost: first.vhost })}`,
    },
  ];
}

import { type FederationLink, listFederationLinks, listShovels, type Shovel } from '../../api/links.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import type { Parameter } from '../../api/parameters.ts';
import { expectList } from '../../api/shapes.ts';
import { getCurrentUser } from '../../api/users.ts';
import type { Node } from '../../cluster/cluster.ts';
import { vhostsOfHiddenShovels } from '../../cluster/visibility.ts';
import { NotFound } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { hideInLogLine } from '../../text/hide-secrets.ts';
import { objectKey } from '../../text/object-key.ts';
import { notCheckedIn } from '../facts/missing-data.ts';
import { firstNode } from '../facts/node-queries.ts';
import { answering, inScope, type Snapshot } from '../facts/snapshot.ts';
import {
  type HealthFinding,
  type HealthNote,
  joinQueueNames,
  joinTexts,
  mergeOutcomes,
  notChecked,
  type Outcome,
  outcome,
  queueName,
} from '../finding.ts';
import { compareLinks, describeLinks } from './declared-links.ts';
import { erlangText } from './texts.ts';

/** What the checks of shovels and links need. `sleep` passes the time before a second look. */
export type LinkFacts = Pick<Snapshot, 'nodes' | 'vhosts' | 'hiddenVhosts'> & {
  readonly sleep: (ms: number) => Promise<void>;
};

/** Finds shovels that do not run, and those that run although they are deleted. */
export const checkShovels = (facts: LinkFacts): Promise<Outcome> =>
  withPlugin(facts, 'shovels', 'shovel', async ({ api, name: asked }, nodes) => {
    const look = async () => {
      const [states, definitions] = await Promise.all([listShovels(api), definedShovels(api)]);
      // A static shovel has no virtual host.
      return [
        states.filter((one) => one.vhost === undefined || inScope(facts)(one)),
        definitions?.filter(inScope(facts)),
      ] as const;
    };
    const [reported, defined] = await look();
    const unreported = (defined ?? []).some(({ vhost }) => reported.every((one) => one.vhost !== vhost));
    const hidden = unreported ? await vhostsOfHiddenShovels(api, reported) : [];
    // A shovel that has moved leaves its last state on the former node, and one that keeps crashing may have no state.
    const running = new Set(reported.filter(runs).map(objectKey));
    const all = new Map([...(defined ?? []), ...reported].map((one): [string, Shovel] => [objectKey(one), { ...one }]));
    // The state of a deleted shovel lingers.
    const deleted = new Set(undefinedShovels(reported, defined).map(objectKey));
    const isStopped = (one: Shovel) => !running.has(objectKey(one)) && !hidden.includes(one.vhost ?? '');
    const stopped = [...all.values()].filter(
      (one) => !deleted.has(objectKey(one)) && isStopped(one) && !isOfRun(one.vhost, one.name),
    );
    const leftOver = await confirmed(facts, undefinedShovels(reported, defined).filter(runs), objectKey, async () =>
      undefinedShovels(...(await look())).filter(runs),
    );
    return { found: shovelFindings(stopped, asked, nodes), notChecked: [], notes: leftOverNotes(leftOver), hidden };
  });

const runs = ({ state = '' }: Shovel): boolean => !stoppedStates.includes(state);

function undefinedShovels(reported: readonly Shovel[], defined: readonly Parameter[] | undefined): readonly Shovel[] {
  const keys = new Set(defined?.map(objectKey));
  return defined === undefined ? [] : reported.filter((one) => one.type !== 'static' && !keys.has(objectKey(one)));
}

/** Finds federation links that do not run, that no node reports, or that no policy asks for. */
export const checkFederation = (facts: LinkFacts): Promise<Outcome> =>
  withPlugin(facts, 'federation', 'federation', async ({ api, name: asked }) => {
    const links = await listFederationLinks(api);
    const running = new Set(links.filter(({ status }) => status === 'running').map(linkText));
    const stopped = linkFindings(
      links
        .filter(inScope(facts))
        .filter((link) => !running.has(linkText(link)) && !isOfRun(link.vhost, String(link.upstream))),
    );
    // A link ends with its node or its queue, and some versions stop the links of a drained node.
    const isWhole = answering(facts.nodes)[0]?.view.every((row) => row.running && !row.being_drained);
    const obstacle = !isWhole
      ? 'a node is down or drained'
      : !(await readsDefinitions(api)) && 'that needs the tag policymaker';
    if (obstacle)
      return outcome(stopped, [
        { check: 'federation', reason: `the links were not compared with the policies: ${obstacle}` },
      ]);
    const first = await compareLinks(api, links);
    const lasting = await confirmed(facts, first, JSON.stringify, async () =>
      compareLinks(api, await listFederationLinks(api)),
    );
    const hidden = (await facts.hiddenVhosts?.()) ?? [];
    const own = lasting
      .filter(inScope(facts))
      .filter(({ vhost, upstream }) => !hidden.includes(vhost) && !isOfRun(vhost, upstream));
    return mergeOutcomes([outcome(stopped), describeLinks(own, asked)]);
  });

/** What is being declared or deleted differs for a moment. Returns the differences that every later look shows too. */
async function confirmed<Item>(
  { sleep }: LinkFacts,
  first: readonly Item[],
  keyOf: (item: Item) => string,
  look: () => Promise<readonly Item[]>,
): Promise<readonly Item[]> {
  let lasting = first;
  for (const ms of [250, 250, 250, 250, 500, 500, 500]) {
    if (lasting.length === 0) break;
    await sleep(ms);
    const now = new Set((await look()).map((one) => keyOf(one)));
    lasting = lasting.filter((one) => now.has(keyOf(one)));
  }
  return lasting;
}

function leftOverNotes(all: readonly Shovel[]): readonly HealthNote[] {
  const shovels = all.filter(({ vhost, name }) => !isOfRun(vhost, name));
  const [first] = shovels;
  if (first === undefined) return [];
  const id = `{${erlangText(first.vhost ?? '')}, ${erlangText(first.name ?? '')}}`;
  const stop = `Id = ${id}, rabbit_shovel_dyn_worker_sup_sup:stop_child(Id), rabbit_shovel_status:remove(Id).`;
  return [
    {
      check: 'shovels',
      level: 'ok',
      objects: shovels.map(({ vhost, name = '' }) => ({ kind: 'parameter', vhost, name })),
      problem: `shovels are reported as running, although they are deleted: ${joinQueueNames(shovels)}`,
      advice: `To stop the first: ${commandToType('eval', [stop], { node: first.node })}`,
    },
  ];
}

/** `flow` and `blocked` are states of a shovel that runs. */
const stoppedStates = ['starting', 'terminated'];

/** A run watches its own shovels and upstreams, and takes a shovel that is gone for one that has moved its messages. */
const isOfRun = (vhost = '', name = ''): boolean =>
  /^rabbitctl-(move|migrate)\./.test(name) || vhost.startsWith('rabbitctl-measure-');

/** Asks nothing if no node has enabled the plugin. Only its management plugin reports the states. */
async function withPlugin(
  facts: LinkFacts,
  check: 'shovels' | 'federation',
  plugin: string,
  find: (node: Node, running: readonly string[]) => Promise<Outcome & { readonly hidden?: readonly string[] }>,
): Promise<Outcome> {
  const rows = answering(facts.nodes)[0]?.view.filter(({ running }) => running) ?? [];
  if (rows.every(({ enabled_plugins: names }) => names?.every((name) => !name.includes(plugin)))) return outcome([]);
  const running = rows.flatMap(({ name }) => name ?? []);
  const parts: Outcome[] = [];
  const failure = await firstNode(facts, check, async ({ node }) => {
    try {
      const found = await find(node, running);
      const hidden = [...(found.hidden ?? []), ...((await facts.hiddenVhosts?.()) ?? [])];
      parts.push(found, notCheckedIn(hidden, [check]));
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      parts.push(notChecked([check], `the plugin rabbitmq_${plugin}_management is disabled`));
    }
    return [];
  });
  return mergeOutcomes([failure, ...parts]);
}

/** The tag monitoring may not read definitions, and the server would log each attempt. */
async function readsDefinitions(api: ManagementApi): Promise<boolean> {
  const { tags } = await getCurrentUser(api);
  return tags.includes('administrator') || tags.includes('policymaker');
}

async function definedShovels(api: ManagementApi): Promise<readonly Parameter[] | undefined> {
  if (!(await readsDefinitions(api))) return undefined;
  return expectList(api, await api.request('GET', path`parameters/shovel`, { query: { columns: 'vhost,name' } }));
}

/** A reason may be a stack trace, and may quote a URI. */
function reasonText(state: unknown, reason: unknown): string {
  if (reason === undefined) return String(state);
  const text = hideInLogLine(String(reason)).replace(/\s+/g, ' ');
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

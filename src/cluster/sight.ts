import { type ManagementApi, type Path, path, type RequestOptions } from '../api/management-api.ts';
import type { ClusterNode } from '../api/nodes.ts';
import { expectList } from '../api/shapes.ts';
import { getCurrentUser } from '../api/users.ts';
import { pause, stopwatch } from '../async/clock.ts';
import { CliError, NotFound } from '../errors.ts';
import type { Node } from './cluster.ts';
import { aroundRequests } from './retry.ts';
import { canSeeAllObjects } from './visibility.ts';

/** The cluster as one member sees it. */
export interface Sight {
  readonly members: readonly string[];
  /** The members that are down, or from which it gets no answer. */
  readonly missing: readonly string[];
  /** The missing members that it has not dropped yet. Its requests about the cluster wait for them. */
  readonly awaited: readonly string[];
}

/** Both promises resolve to undefined if the sight is unknown, as without the tag monitoring. */
export interface Look {
  /** Comes as soon as a majority has answered, and then need not name the missing members. */
  readonly side: Promise<Sight | undefined>;
  readonly whole: Promise<Sight | undefined>;
}

export const hasMajority = ({ members, missing }: Sight): boolean => missing.length < members.length / 2;

/**
 * Asks a member whom it sees, which costs a healthy cluster two small requests. While the member waits for a peer, so
 * does its list of members. Then it is asked to call each of `names`, and then through its machine.
 */
export function lookFrom(node: Node, names: readonly string[]): Look {
  const side = Promise.withResolvers<Sight | undefined>();
  const whole = look(node, names, side.resolve).catch(noAnswer);
  return { side: Promise.race([side.promise, whole]), whole };
}

/** In ms: a peer counts as silent after this long. A member that is slow itself gets more time. */
const patience = 3500;
/** RabbitMQ lists a peer as not running after it has waited 10 s for it (rabbit_nodes.erl). */
const serverPatience = 9500;
const probeDeadline = 30_000;

async function look(node: Node, names: readonly string[], onSide: (sight: Sight) => void) {
  const api = forProbes(node.address, { deadline: probeDeadline });
  const elapsed = stopwatch();
  if (!canSeeAllObjects(await getCurrentUser(api))) return undefined;
  // The verdict should come before the shortest default of --timeout, 10 s.
  const slowness = Math.min(4 * elapsed(), 3000);
  let isListed = false;
  const listed = listMembers(api).finally(() => {
    isListed = true;
  });
  const byCalls = async (): Promise<Sight> => {
    await pause(300);
    if (isListed) return listed;
    const runs = new Map<string, boolean>();
    let members = names;
    const call = async (name: string) => {
      const answer = await api.request('GET', callPath(name)).catch((error: unknown) => {
        if (error instanceof NotFound) members = members.filter((other) => other !== name);
        return noAnswer(error);
      });
      runs.set(name, Array.isArray(answer));
      const sight = { members, missing: members.filter((other) => !runs.get(other)), awaited: [] };
      if (hasMajority(sight)) onSide(sight);
    };
    for (const name of names) void call(name);
    await pause(patience - 300 + slowness);
    // Older versions list the members before such a call, so not even the call to the node itself returns.
    const canCall = runs.get(node.name) === true;
    const awaited = members.filter((name) => !runs.has(name));
    if (canCall && awaited.length > 0) return { members, missing: members.filter((name) => !runs.get(name)), awaited };
    if (isListed) return listed;
    const known = await (await import('./known-answers.ts')).askMachine(node, []);
    return known !== undefined && known.sight.awaited.length > 0 ? known.sight : listed;
  };
  return Promise.race([listed, byCalls()]);
}

/** The cheapest request that makes the answering node call one given member. */
const callPath = (name: string): Path => path`auth/attempts/${name}`;

/** Throws API errors. */
export async function listMembers(api: ManagementApi): Promise<Sight> {
  const elapsed = stopwatch();
  const query = { columns: 'name,running', disable_stats: true };
  const rows = expectList<ClusterNode>(api, await api.request('GET', path`nodes`, { query, deadline: probeDeadline }));
  const missing = rows.flatMap(({ name = '', running }) => (running ? [] : name));
  return { members: rows.map(({ name = '' }) => name), missing, awaited: elapsed() > serverPatience ? missing : [] };
}

/** A probe must not queue up behind the requests whose silence it is to explain. */
export const forProbes = (api: ManagementApi, limits: RequestOptions = {}): ManagementApi => ({
  ...aroundRequests(api, (_method, send) => send()),
  request: (method, target, options) => api.request(method, target, { isBulk: true, ...limits, ...options }),
});

/** Unlike `asUnknown`, this accepts an interruption: a probe may outlive its command. */
export function noAnswer(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error;
  return undefined;
}

import { checkAlarms } from '../api/health.ts';
import { type ManagementApi, path, type RequestOptions } from '../api/management-api.ts';
import type { ClusterNode } from '../api/nodes.ts';
import { expectList } from '../api/shapes.ts';
import { asUnknown } from '../errors.ts';
import { commandToType, startAdvice } from '../text/advice.ts';

/** The members as the answering node sees them. All lists have sorted node names. */
export interface MemberStates {
  readonly members: readonly string[];
  /** Down, or cut off from the answering node: HTTP cannot tell which. */
  readonly missing: readonly string[];
  /**
   * The members whose Mnesia database is apart from that of most others, also after the network has returned. It comes
   * from the statistics, so it is some seconds late, and undefined without them.
   */
  readonly split: readonly string[] | undefined;
  /** The members with a memory or disk alarm; undefined if the server does not tell. */
  readonly alarmed: readonly string[] | undefined;
}

/**
 * Asks for the members in two requests. Returns undefined if they are unknown: no node answers within the deadline (ms),
 * as in the first minute of a partition, or the user lacks the tag monitoring. Throws only Interrupted.
 */
export async function readMemberStates(
  api: ManagementApi,
  limits: Pick<RequestOptions, 'deadline' | 'signal'> = {},
): Promise<MemberStates | undefined> {
  const options = { deadline: 30_000, ...limits };
  const limited: ManagementApi = {
    ...api,
    url: api.url,
    request: (method, check) => api.request(method, check, options),
  };
  const [view, alarms] = await Promise.all([
    readMemberView(api, options).catch(asUnknown),
    checkAlarms(limited).catch(asUnknown),
  ]);
  return view && { ...view, alarmed: alarms && [...new Set(alarms.map(({ node }) => String(node)))].toSorted() };
}

export type MemberView = Omit<MemberStates, 'alarmed'>;

/** Like `readMemberStates` without the alarms, in one request. Throws API errors. */
export async function readMemberView(api: ManagementApi, options: RequestOptions): Promise<MemberView | undefined> {
  const query = { columns: 'name,running,partitions' };
  const rows = expectList<ClusterNode>(api, await api.request('GET', path`nodes`, { ...options, query }));
  if (!rows.some(({ running }) => running)) return undefined;
  return { members: namesOf(rows), missing: namesOf(rows.filter(({ running }) => !running)), split: splitOff(rows) };
}

const namesOf = (rows: readonly ClusterNode[]): readonly string[] => rows.map(({ name }) => name ?? '').toSorted();

/** Often only one side reports a partition. The members that are apart from the most others form the smaller side. */
function splitOff(rows: readonly ClusterNode[]): readonly string[] | undefined {
  if (rows.length === 1) return [];
  if (rows.every(({ partitions }) => partitions === undefined)) return undefined;
  // A member that has stopped stays in the statistics of its peers for a while.
  const reports = (one: ClusterNode, other: ClusterNode) =>
    one.running && other.running && one.partitions?.includes(other.name ?? '');
  const counts = rows.map((one) => rows.filter((other) => reports(one, other) || reports(other, one)).length);
  const most = Math.max(1, ...counts);
  return namesOf(rows.filter((_row, index) => counts[index] === most));
}

/**
 * Returns a sentence for each missing member and one for a partition, each with the command that mends it.
 * `cutOff` are the missing members that are known to run. `mayStart` is false if a lock keeps `start-node` out.
 */
export function describeMemberFaults(
  {
    missing,
    split = [],
    cutOff = [],
  }: Pick<MemberStates, 'missing' | 'split'> & { readonly cutOff?: readonly string[] },
  mayStart = (_name: string) => true,
): string[] {
  const apart = split.filter((name) => !missing.includes(name));
  const start = (name: string) =>
    mayStart(name)
      ? startAdvice(name, 'If it is down, start it')
      : `If it is down, start it: ${commandToType('repair-node', [name])}`;
  const lines = missing.map((name) =>
    cutOff.includes(name)
      ? `${name} runs, but is cut off from other members. Restore the network between them, then check: ${commandToType('health')}`
      : `${name} is down or cut off. ${start(name)}`,
  );
  if (apart.length === 0) return lines;
  const remedy =
    apart.length === 1
      ? `To end the partition: ${commandToType('repair-node', apart)}`
      : `To see which side to repair: ${commandToType('doctor')}`;
  return [...lines, `A partition has split ${apart.join(', ')} from other members. ${remedy}`];
}

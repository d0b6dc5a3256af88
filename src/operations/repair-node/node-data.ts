import { posix } from 'node:path';
import { queueName } from '../../checks/finding.ts';
import { isReplicated, type QueueCopies } from '../../checks/survey/queue-copies.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import { runAsKeeper } from '../../machines/broker/broker-scripts.ts';
import type { NodeContext } from '../../runs/engine/node-turn.ts';
import { runCtlOrThrow } from '../../runs/steps/node-tool.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner, runAsRabbitmq, runAsRoot } from '../../ssh/sudo.ts';
import { quoteWord } from '../../text/quote.ts';
import type { RepairPlan } from './options.ts';

/** A node's data directory, read while the node runs or not. */
export interface DataContents {
  readonly directory: string;
  /** Why the directory cannot be set aside. */
  readonly obstacles: readonly string[];
  /** The directories of quorum queues, streams or the write-ahead log that are not in their usual place. */
  readonly moved: readonly string[];
  /** Shell patterns for the node's files in those directories. */
  readonly movedEntries: readonly string[];
  /** A setting gives the broker its Erlang cookie, so the cookie file has no effect. */
  readonly setsCookie: boolean;
  /** In bytes; NaN if unknown. */
  readonly size: number;
  readonly free: number;
  /** If the data is in a directory `mnesia`: the directory above that, unless rabbitmq cannot write there. */
  readonly outside?: { readonly directory: string; readonly free: number };
  readonly queues: readonly StoredQueue[];
}

/** A queue that has files. Without a `vhost`, `name` is that of its folder. */
export interface StoredQueue {
  readonly type: string;
  readonly name: string;
  readonly vhost?: string;
}

const contentsScript = script('operations/repair-node/scripts/data-contents.sh');
const findScript = script('operations/repair-node/scripts/find-kept-data.sh');
const keepReplicasScript = script('operations/repair-node/scripts/keep-replicas.sh');
const setAsideScript = script('operations/repair-node/scripts/set-aside.sh');

/** A pod has no root, and runs as the user of its broker. */
const readData: typeof runAsRoot = (host, ...rest) => (host.container ? runAsOwner : runAsRoot)(host, ...rest);

const changeData: typeof runAsKeeper = (node, ...rest) =>
  node.host.container ? runAsKeeper(node, ...rest) : runAsRabbitmq(node.host, ...rest);

/** Throws CheckFailed if the directory cannot be read, and the errors of `runAsRoot`. */
export async function readDataContents({ name, node }: QueryableMember): Promise<DataContents> {
  const argv = ['sh', '-c', contentsScript, 'rabbitctl', name];
  const { stdout, stderr, code } = await readData(node.host, argv, { deadline: 300_000 });
  if (code !== 0) throw new CheckFailed(`the data of ${name} cannot be read`, { node: name, hint: stderr.trim() });
  return parseDataContents(stdout);
}

export function parseDataContents(text: string): DataContents {
  const all = (key: string) => [...text.matchAll(new RegExp(`^${key} (.+)$`, 'gm'))].map(([, value = '']) => value);
  const queuesOf = (type: string, pattern: RegExp) =>
    all(type).map((line): StoredQueue => {
      const [, vhost, name] = pattern.exec(line) ?? [];
      return vhost === undefined || name === undefined ? { type, name: line } : { type, vhost, name };
    });
  const [, freeOutside, outside] = /^outside (\d+) (.+)$/m.exec(text) ?? [];
  return {
    ...(outside !== undefined && { outside: { directory: outside, free: Number(freeOutside) * 1024 } }),
    directory: all('directory')[0] ?? '',
    obstacles: all('obstacle'),
    moved: all('moved'),
    movedEntries: all('entries'),
    setsCookie: all('cookie').length > 0,
    size: Number(all('size')[0]) * 1024,
    free: Number(all('free')[0]) * 1024,
    queues: [
      ...queuesOf('classic', /^VHOST: (.*)\tQUEUE: ([^\t]*)/),
      ...queuesOf('quorum', /^\{resource,<<"([^"\\]*)"(?:\/utf8)?>>,queue,<<"([^"\\]*)"(?:\/utf8)?>>\}$/),
      ...all('stream').map((name) => ({ type: 'stream', name })),
    ],
  };
}

/** True if the queues of a node with this incident may share only their names with those of the cluster. */
export const hasOwnHistory = (cause: string | undefined): boolean => cause === 'empty' || cause === 'given-up';

/**
 * Omits the streams that the cluster itself has put on an empty node, as it does if the node has its cookie. The name of
 * a stream's folder is unique. Throws the errors of `runCtlOrThrow`.
 */
export async function withoutStreamsOf(peer: QueryableMember, stored: readonly StoredQueue[]) {
  if (!stored.some(({ type }) => type === 'stream')) return stored;
  const folders = (await runCtlOrThrow(peer, ['eval', listStreamFolders])).stdout.split('\n');
  return stored.filter(({ type, name }) => type !== 'stream' || !folders.includes(name));
}

const listStreamFolders =
  '[io:format("~ts~n", [Id]) || Q <- rabbit_amqqueue:list(), amqqueue:get_type(Q) =:= rabbit_stream_queue, #{name := Id} <- [amqqueue:get_type_state(Q)]], ok.';

/** Names the stored queues of which the cluster has no replica on another node. A name that cannot be read counts too. */
export function queuesOnlyInData(
  stored: readonly StoredQueue[],
  cluster: readonly QueueCopies[],
  node: string,
): readonly string[] {
  const elsewhere = cluster.filter((queue) => isReplicated(queue) && queue.members.some((name) => name !== node));
  return queuesNotAmong(stored, elsewhere);
}

/** Names the stored queues that have no namesake of their type among these. */
export function queuesNotAmong(stored: readonly StoredQueue[], queues: readonly QueueCopies[]): readonly string[] {
  const isReplicaOf = (one: StoredQueue, { type, vhost, name }: QueueCopies) =>
    one.type === type &&
    (type === 'stream'
      ? streamFolders(vhost, name).includes(one.name.replace(/_\d+$/, ''))
      : one.vhost === vhost && one.name === name);
  return stored
    .filter((one) => !queues.some((queue) => isReplicaOf(one, queue)))
    .map(({ type, vhost, name }) => `${queueName(vhost, name)} (${type})`);
}

/** As rabbit_stream_queue:stream_name/1, without the time of creation. Osiris replaces each character; it once replaced each byte. */
function streamFolders(vhost: string, name: string): readonly string[] {
  const text = `${vhost}_${name}`;
  if (/^[ -~]*$/.test(text)) return [text.replace(/[^\w=-]/g, '_')];
  const characters = [...new Intl.Segmenter().segment(text)].map(({ segment }) => segment);
  return [characters, [...Buffer.from(text).toString('latin1')]].map((units) =>
    units.map((unit) => (/^[\w=-]$/.test(unit) ? unit : '_')).join(''),
  );
}

const folderName = (run: string): string => `rabbitctl-repair-${run}`;

/** Describes the folder that keeps the data for a plan, whose run has no id yet. */
export const asideText = (directory: string, copyIn = posix.dirname(directory)): string =>
  `a new folder in ${copyIn}, whose name begins with ${folderName('')}`;

/** Finds the data directory, and whether this run has set the data aside. Throws if the machine cannot say. */
export async function findData({ name, node }: QueryableMember, run: string, copyIn?: string) {
  const argv = ['sh', '-c', findScript, 'rabbitctl', name, posix.join(copyIn ?? '', folderName(run))];
  const { code, stdout, stderr } = await readData(node.host, argv, { deadline: 60_000 });
  const [directory = '', kept, shutOut] = stdout.split('\n');
  const movedParts = /^parts(.*)$/m.exec(stdout)?.[1] ?? '';
  if (code !== 0 || directory === '')
    throw new CheckFailed(`the data of ${name} cannot be found`, { node: name, hint: stderr.trim() });
  return {
    directory,
    movedParts,
    aside: posix.join(copyIn ?? posix.dirname(directory), folderName(run)),
    isSetAside: kept === 'kept',
    isShutOut: shutOut === 'shut-out',
  };
}

/** Moves or copies the data of a stopped node, or one `part` of it, into the run's folder. Throws CheckFailed. */
export async function setDataAside(context: NodeContext<RepairPlan>, how: 'move' | 'copy', part = ''): Promise<void> {
  const { member, engine, timeout } = context;
  const { directory, aside, movedParts } = await findData(member, engine.run, engine.plan.copyIn);
  const text = `node=${quoteWord(member.name)} moved_parts=${quoteWord(movedParts)}${setAsideScript}`;
  const argv = ['sh', '-c', text, 'rabbitctl', how, posix.join(directory, part), aside];
  const { code, stderr } = await engine.stopwatch.waiting(() =>
    changeData(member.node, argv, { deadline: timeout * 1000 }),
  );
  if (code !== 0)
    throw new CheckFailed(`the data of ${member.name} cannot be set aside`, { node: member.name, hint: stderr.trim() });
  context.note(`its data is kept in ${aside}: remove that folder once you no longer need it`);
}

/** Renames the run's folder, so that the data is copied again. Throws CheckFailed. */
export async function retireCopy({ member, engine, note }: NodeContext): Promise<void> {
  const { aside, isSetAside } = await findData(member, engine.run);
  if (!isSetAside) return;
  const older = `${aside}-${engine.clock.now()}`;
  const { code, stderr } = await changeData(member.node, ['mv', '-T', '--', aside, older], { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`${aside} cannot be renamed`, { node: member.name, hint: stderr.trim() });
  note(`it has run again since the copy of its data, which is now in ${older}`);
}

/** Notes in the run's folder that the cluster has forgotten the node. Throws CheckFailed. */
export async function markShutOut({ member, engine }: NodeContext): Promise<void> {
  const { aside } = await findData(member, engine.run);
  const argv = ['sh', '-c', 'touch -- "$1/shut-out" && sync', 'rabbitctl', aside];
  const { code, stderr } = await changeData(member.node, argv, { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`${aside} cannot be written`, { node: member.name, hint: stderr.trim() });
}

/** Keeps the files of these replicas of a running node in the run's folder. Throws CheckFailed. */
export async function keepReplicaFiles(
  { member, engine, timeout, note }: NodeContext,
  folders: readonly string[],
): Promise<void> {
  const { name, node } = member;
  const { directory, aside } = await findData(member, engine.run);
  const argv = ['sh', '-c', keepReplicasScript, 'rabbitctl', posix.join(directory, 'quorum', name), aside];
  const { code, stderr } = await changeData(node, argv, {
    deadline: timeout * 1000,
    input: `${folders.join('\n')}\n`,
  });
  if (code !== 0)
    throw new CheckFailed(`the files of the replicas on ${name} cannot be kept`, { node: name, hint: stderr.trim() });
  note(`the files of its dead replicas are kept in ${aside}: remove that folder once you no longer need it`);
}

/** Creates or removes the file with which Mnesia boots without its peers. Throws CheckFailed. */
export async function setForcedBoot(member: QueryableMember, run: string, isForced: boolean): Promise<void> {
  const { name, node } = member;
  const { directory } = await findData(member, run);
  const argv = ['sh', '-c', isForced ? 'touch -- "$1/force_load"' : 'rm -f -- "$1/force_load"', 'rabbitctl', directory];
  const { code, stderr } = await changeData(node, argv, { deadline: 60_000 });
  if (code !== 0)
    throw new CheckFailed(`${directory}/force_load cannot be changed on ${name}`, { node: name, hint: stderr.trim() });
}

import { errorsOfQueues, judgeClientErrors } from '../checks/applications/client-errors.ts';
import { howOften, type LogGroup, readLogGroups } from '../checks/applications/log-groups.ts';
import { listLogFiles } from '../checks/applications/read-refusals.ts';
import { type DoctorItem, type ExaminedNode, firstFailure, ok, warning } from '../checks/doctor-item.ts';
import { askEach, withoutResult } from '../checks/facts/node-queries.ts';
import type { HealthFinding, HealthNote, Subject } from '../checks/finding.ts';
import type { Node } from '../cluster/cluster.ts';
import { asUnknown } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { commandToType, lines } from '../text/advice.ts';

export interface HeardLog {
  /** Undefined if the log was not read. */
  readonly groups?: readonly LogGroup[];
  readonly items: readonly DoctorItem[];
}

/** Reads the warnings and errors of a running node. Over HTTP, the node says where its log is. */
export async function hearLog(node: Node, answersHttp: boolean): Promise<HeardLog> {
  const files = answersHttp ? await listLogFiles(node.api).catch(asUnknown) : undefined;
  const { found, unchecked } = await askEach([node], () =>
    readLogGroups(node, files?.get(node.name) ?? [], Date.now()),
  );
  if (unchecked.length === 0) return { groups: found, items: [] };
  return { items: unchecked.map(({ error }) => withoutResult('warnings', error)) };
}

export type Symptom = HealthFinding | HealthNote;

/**
 * Adds the groups of each node's log, and the findings of `health` that are critical or send the reader here. A group
 * that names the queue of a finding is shown with that finding, and only there. The errors of clients are listed in full.
 */
export function withWarnings(
  examined: readonly ExaminedNode[],
  logs: ReadonlyMap<string, HeardLog>,
  symptoms: readonly Symptom[],
  now: number,
): readonly ExaminedNode[] {
  const groupsAbout = ({ objects = [] }: Symptom, node: string) =>
    (logs.get(node)?.groups ?? []).flatMap((group) => (group.isOfClient ? [] : naming(objects, group)));
  const allGroups = [...logs.values()].flatMap(({ groups = [] }) => groups);
  const explaining = (symptom: Symptom) => [...logs.keys()].filter((node) => groupsAbout(symptom, node).length > 0);
  const failing = examined.filter(firstFailure).map(({ node }) => node);
  const doctor = commandToType('doctor');
  const asked = symptoms.filter(({ level, advice }) => level === 'critical' || advice.includes(doctor));
  const away = symptoms.flatMap(({ check, level, node }) =>
    level === 'critical' && ['running', 'reach', 'partitions', 'members'].includes(check) ? (node ?? []) : [],
  );
  const firstSound = examined.find(({ node }) => !failing.includes(node))?.node;
  return examined.map(({ node, branches }) => {
    const { groups, items: gaps = [] } = logs.get(node) ?? {};
    const own = [
      ...asked.filter((one) => (one.node ?? node) === node),
      ...asked.filter((one) => (one.node ?? node) !== node && explaining(one).includes(node)),
    ];
    const explained = own.flatMap((symptom) => groupsAbout(symptom, node));
    const found = own.flatMap((symptom) => {
      const about = groupsAbout(symptom, node);
      const isAlike = (other: Symptom) => other.check === symptom.check && other.problem === symptom.problem;
      if (own.find(isAlike) !== symptom) return [];
      const problem = [symptom.node, symptom.problem].filter(Boolean).join(' ');
      // The reader has followed that line already.
      const advice = symptom.advice.split('\n').filter((line) => !line.includes(doctor));
      const elsewhere = explaining(symptom);
      const errors = errorsOfQueues(symptom.objects ?? [], allGroups, now);
      const say = (cause: string | false, ...more: readonly string[]) =>
        warning(symptom.check, lines(problem, cause, ...errors.texts), lines(...more));
      if (about.length > 0) {
        const item = say(lines('The log of this node says:', ...groupLines(about, now)), ...meanings(about), ...advice);
        // While a member is away, the logs of the others have only its consequences.
        return [symptom.level === 'ok' || away.length > 0 ? item : { ...item, level: 'failed' as const }];
      }
      if (failing.includes(node)) return [];
      if (elsewhere.length > 0)
        return [say(`The log of ${elsewhere.join(', ')} mentions this problem: see the report on that node.`)];
      const suspects = [...new Set([...away, ...failing])].filter((name) => name !== node);
      if (suspects.length > 0)
        return [
          say(
            `doctor found no known pattern on this node. Look at ${suspects.join(', ')} first, where a check has failed.`,
          ),
        ];
      if (symptom.node === undefined && node !== firstSound)
        return [warning(symptom.check, `concerns the whole cluster: see the report on ${firstSound}`)];
      const related = symptoms.filter((other) => !asked.includes(other) && sharesQueue(symptom, other));
      if (related.length > 0)
        return [
          say(
            lines(...related.map((other) => `This may be related (${other.check}): ${other.problem}`)),
            ...related.map((other) => other.advice),
            ...advice,
          ),
        ];
      const gap = groups === undefined ? ', but did not read the log' : '';
      return [say(!errors.namesQueue && `doctor found no known pattern that explains this${gap}.`, ...advice)];
    });
    const ofClients = (groups ?? []).filter(({ isOfClient }) => isOfClient);
    const rest = (groups ?? []).filter(
      ({ isOfClient, entries, last }) =>
        !isOfClient && !explained.some((one) => one.entries === entries) && last > now - 3_600_000,
    );
    const heard = [...gaps, ...judgeGroups(node, rest, now)];
    const added = [
      { title: 'the errors of its clients', items: judgeClientErrors(node, ofClients, now) },
      { title: 'its warnings and errors of the last hour', items: heard },
      { title: symptomsTitle, items: found },
    ];
    const kept = branches.map(({ title, items }) => ({
      title,
      items: items.flatMap((item) => withoutRepeats(item, [...explained, ...ofClients, ...rest.slice(0, mostShown)])),
    }));
    return { node, branches: [...kept, ...added.filter(({ items }) => items.length > 0)] };
  });
}

const sharesQueue = ({ objects = [] }: Symptom, other: Symptom): boolean =>
  objects
    .slice(0, 50)
    .some(({ kind, vhost, name }) =>
      other.objects?.some((one) => kind === 'queue' && one.kind === kind && one.vhost === vhost && one.name === name),
    );

export const symptomsTitle = 'what health reports';
const mostShown = 8;

/** The excerpt of the latest errors leaves out those that a group shows, and has each kind of the others once. */
function withoutRepeats(item: DoctorItem, groups: readonly LogGroup[]): readonly DoctorItem[] {
  // That check knows only some errors, so it must not deny the others.
  if (item.name === 'clients' && item.level === 'ok' && groups.some(({ isOfClient }) => isOfClient))
    return [{ ...item, problem: 'no known pattern of lasting refusals; the errors in the log are listed below' }];
  const [heading, ...errors] = item.problem.split('\n');
  if (item.name !== 'log' || item.level !== 'warning' || errors.length === 0) return [item];
  const others = errors.filter(
    (line) => !groups.some(({ entries }) => entries.some(({ text }) => text.startsWith(line.slice(20, 220)))),
  );
  const shapeOf = (line: string) => line.replace(/\d+/g, '');
  const kinds = [...new Map(others.map((line) => [shapeOf(line), line]))].map(([shape, last]) => {
    const count = others.filter((line) => shapeOf(line) === shape).length;
    return count === 1 ? last : `at least ${count} times, last at ${last}`;
  });
  return [{ ...item, problem: others.length > 0 ? lines(heading, ...kinds) : 'recent errors, which are listed below' }];
}

/** Returns the group with its latest entry that names one of the objects, or nothing. */
function naming(objects: readonly Subject[], group: LogGroup): readonly LogGroup[] {
  const forms = objects.slice(0, 50).flatMap(namesInLog);
  const entry = group.entries.find(({ whole }) => forms.some((form) => whole.includes(form)));
  return entry === undefined ? [] : [{ ...group, text: entry.text }];
}

/** Raft and streams join the virtual host and the name. A stream appends its time, and replaces signs. */
function namesInLog({ kind, vhost = '/', name }: Subject): readonly string[] {
  if (kind === 'node') return [];
  if (kind !== 'queue') return [`'${name}'`, `"${name}"`];
  return [
    `'${name}' in vhost '${vhost}'`,
    `<<"${vhost}">>,queue,<<"${name}">>`,
    `${vhost === '/' ? '%2F' : vhost}_${name}'`,
    `${vhost}_${name}_1`.replace(/[^\w=-]/g, '_'),
  ];
}

/** What was logged once or twice is shown too, because it may state a cause, but is no finding. */
function judgeGroups(node: string, groups: readonly LogGroup[], now: number): readonly DoctorItem[] {
  const repeated = groups.filter(({ count }) => count >= 3);
  const rare = groups.filter(({ count }) => count < 3);
  const more = `See the whole entries: ${commandToType('log_tail', [], { node, number: '500' })}`;
  const item = (some: readonly LogGroup[], heading: string) => lines(heading, ...groupLines(some, now));
  return [
    ...(repeated.length > 0
      ? [warning('warnings', item(repeated, 'the broker logs these repeatedly'), lines(...meanings(repeated), more))]
      : []),
    ...(rare.length > 0 ? [ok('rare warnings', item(rare, 'logged once or twice, which may be harmless'))] : []),
  ];
}

function groupLines(groups: readonly LogGroup[], now: number): readonly string[] {
  const shown = groups
    .slice(0, mostShown)
    .map(({ count, last, level, text }) => `${howOften(count, last, now)}: [${level}] ${visible(text)}`);
  return groups.length > mostShown ? [...shown, `and ${groups.length - mostShown} other kinds`] : shown;
}

/** Erlang reports the errors of the operating system by their short names, in whatever entry. */
function meanings(groups: readonly LogGroup[]): readonly string[] {
  const texts = groups.filter(({ isAboutClient }) => !isAboutClient).map(({ text }) => text);
  const unexplained = texts.filter((text) => !streamPorts.test(text));
  return [
    ...(unexplained.length < texts.length ? [streamAdvice] : []),
    ...(texts.some((text) => damagedSegment.test(text)) ? [segmentAdvice()] : []),
    ...systemErrors.flatMap(([pattern, meaning]) => {
      const name = unexplained.map((text) => new RegExp(`\\b(?:${pattern})\\b`).exec(text)?.[0]).find(Boolean);
      return name === undefined ? [] : [`${name} means that ${meaning}`];
    }),
  ];
}

const streamPorts = /could not connect (?:osiris to )?replica|failed to start replica reader.*connection_refused/;
const streamAdvice =
  'Streams replicate over their own TCP ports, by default 6000 to 6500 (stream.replication.port_range). Open these between all nodes, in both directions, and check that each node resolves the host names of the others.';

const damagedSegment = /ra_log_segment_(?:unexpected_eof|crc_check_failure)|\{badmatch,eof\}, \[\{ra_log_segment,/;
const segmentAdvice = () =>
  lines(
    'A segment file of a quorum queue on this node is damaged, so its messages cannot be read. It is the queue whose consumers are disconnected.',
    `If another node has a sound replica, remove this one, and add it again with add_member: ${commandToType('delete_member', ['QUEUE', 'NODE'], { vhost: 'VHOST' })}`,
    `If all replicas are damaged, delete the queue with its messages, and declare it again: ${commandToType('delete_queue', ['QUEUE'], { vhost: 'VHOST' })}`,
  );

const systemErrors = [
  ['econnrefused', 'nothing listens at that address. Start the service there, or correct the host and port.'],
  ['ehostunreach|enetunreach|etimedout', 'that address does not answer. Check firewalls and routes from this machine.'],
  ['nxdomain', 'a host name does not resolve on this machine. Correct the name, DNS or /etc/hosts.'],
  ['eaddrinuse', 'another process uses that port.'],
  ['eacces|eperm', "the broker's user is denied access. Check the owner and mode of that file and its directories."],
  ['enoent', 'a file or directory is missing.'],
  ['enospc|edquot', 'a disk is full, or out of inodes.'],
  ['erofs|eio', 'a file system is read-only or failing. See the log of the kernel.'],
  ['emfile|enfile', 'the broker has run out of file descriptors. Raise LimitNOFILE, or close connections.'],
  ['system_limit', 'Erlang has reached its limit of processes, ports or atoms.'],
] as const;

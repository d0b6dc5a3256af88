import { CheckFailed } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { commandOnMachine, commandToType, lines } from '../../text/advice.ts';
import { askEach, type NamedNode } from '../facts/node-queries.ts';
import { formatNumber, type HealthFinding, queueName } from '../finding.ts';

/** Adds to a disk alarm of one of these nodes what fills its disk: queues and logs. Other findings stay as they are. */
export async function withDiskUse(finding: HealthFinding, nodes: readonly NamedNode[]): Promise<HealthFinding> {
  if (finding.check !== 'alarms' || finding.objects?.[0]?.name !== 'disk') return finding;
  const own = nodes.filter(({ name }) => name === finding.node);
  const [{ found, unchecked }, logs] = await Promise.all([
    askEach(own, describeDiskUse),
    Promise.all(own.map(describeLogs)),
  ]);
  const instead = unchecked.flatMap(({ node, error }) => [
    `The queues on ${node.name} were not measured: ${error.message}`,
    `Look for large queues, and for quorum queues with unacknowledged messages: ${commandToType('list_queues', ['name', 'type', 'message_bytes', 'messages_unacknowledged'], { 'all-vhosts': true })}`,
  ]);
  return { ...finding, advice: lines(...logs.flat(), ...found, ...instead, finding.advice) };
}

/** Describes the logs of a node if they take 10 MB or more of its data disk. The broker need not run. */
export async function describeLogs(member: NamedNode): Promise<readonly string[]> {
  const unknown = ({ name }: NamedNode, { message }: Error) => `The logs of ${name} were not measured: ${message}`;
  return (await askEach([member], measureLogs, unknown)).found;
}

async function measureLogs({ name, node }: NamedNode): Promise<readonly string[]> {
  const argv = ['sh', '-c', script('checks/machine/scripts/log-use.sh'), 'rabbitctl', name];
  const { stdout } = await runAsOwner(node.host, argv, { deadline: 30_000 });
  const [, kilobytes = '0', directory] = /^total (\d+) (.+)$/m.exec(stdout) ?? [];
  const [, bytes, file] = /^largest (\d+) (\/.+)$/m.exec(stdout) ?? [];
  if (Number(kilobytes) * 1024 < 10e6 || file === undefined) return [];
  return [
    `The logs of ${name} take ${megabytes(String(Number(kilobytes) * 1024))} of the same disk, in ${directory}. Limit them with log.file.rotation.size or logrotate.`,
    `  If you do not need the largest (${megabytes(bytes)}), empty it, ${commandOnMachine(name, ['truncate', '-s', '0', file])}`,
  ];
}

const question = script('checks/machine/scripts/disk-use.erl').replace(/\n\s*/g, ' ').trim();

async function describeDiskUse({ name, node }: NamedNode): Promise<readonly string[]> {
  const { code, stdout } = await node.tool('rabbitmqctl', ['eval', question], { quiet: true, deadline: 45_000 });
  const [, data, wal, unmeasured] = /^total (\d+|unknown) (\d+) (\d+)$/m.exec(stdout) ?? [];
  if (data === undefined) throw new CheckFailed(`the node gave no sizes (code ${code})`);
  const queues = [...stdout.matchAll(/^queue (.*)$/gm)].flatMap(([, line = '']) =>
    describeQueue(name, line, Number(data)),
  );
  const shared = Number(wal) < 1e6 ? '' : `, including ${megabytes(wal)} in the write-ahead log of all quorum queues`;
  const none = queues.length === 0 && unmeasured === '0' ? ' No single queue takes 1 MB.' : '';
  const gaps = unmeasured === '0' ? '' : ` ${counted(Number(unmeasured), 'queue')} could not be measured.`;
  return [
    `The data directory of ${name} ${data === 'unknown' ? 'has an unknown size' : `takes ${megabytes(data)}`}${shared}.${none}${gaps}`,
    ...queues,
  ];
}

function describeQueue(node: string, line: string, allBytes: number): readonly string[] {
  const [type, vhost, name, bytes, messages, unacknowledged, seconds, tag, channel] = line.split(' ');
  const queue = queueName(decode(vhost), decode(name));
  const count = messages === 'unknown' ? 'an unknown number of messages' : counted(Number(messages), 'message');
  const size = `${queue} takes ${megabytes(bytes)} on ${node}, with ${count}`;
  if (type === 'stream') return [`The stream ${size}. Limit it with max-age or max-length-bytes in a policy.`];
  const isHeld = Number(unacknowledged) > 0;
  const isPurgeable = Number(messages) > Number(unacknowledged);
  const summary = `The ${type} queue ${size}${isHeld ? ` (${unacknowledged} unacknowledged)` : ''}.${isPurgeable ? ' Consume or purge its ready messages.' : ''}`;
  if (type === 'quorum' && messages === '0')
    return [
      summary,
      '  Its Raft log still has consumed messages, until RabbitMQ truncates it after further traffic. A purge frees nothing.',
      // The alarm blocks publishers, so a busy queue is empty too.
      Number(bytes) >= allBytes / 10 &&
        `  Deleting the queue frees the space now, but cancels its consumers, and you must declare it and its bindings again. Stop its publishers first, or their new messages are lost: ${commandToType('delete_queue', [decode(name)], { vhost: decode(vhost) })}`,
    ].filter((line) => line !== false);
  if (channel === undefined)
    return isHeld
      ? [summary, `  Find the consumers of ${queue}: ${commandToType('list_consumers', [], { vhost: decode(vhost) })}`]
      : [summary];
  // Any working consumer holds a message for a moment.
  if (Number(seconds) < 10) return [summary];
  const holder = `${tag ? `The consumer ${decode(tag)}` : 'A basic.get'} on channel ${decode(channel)}`;
  const effect = type === 'quorum' ? ' That can keep all later messages on disk.' : '';
  // The connections of shovels and federation links inside the broker have no such name.
  const connection = /^(\S+ -> \S+) \(\d+\)$/.exec(decode(channel))?.[1];
  return [
    summary,
    `  ${holder} has held a message of ${queue} for ${formatNumber(Number(seconds))} s.${effect}`,
    ...(connection === undefined
      ? []
      : [
          `  If it is stuck, return its messages to the queue: ${commandToType('close_connection', [connection, 'stuck'])}`,
        ]),
  ];
}

/** A line end in a client's name must not begin a line of advice. The reports escape other control characters. */
const decode = (base64 = ''): string => Buffer.from(base64, 'base64').toString().replaceAll('\n', '\\n');
const counted = (count: number, noun: string): string => `${formatNumber(count)} ${noun}${count === 1 ? '' : 's'}`;
const megabytes = (bytes: string | undefined): string => `${formatNumber(Number(bytes) / 1e6)} MB`;

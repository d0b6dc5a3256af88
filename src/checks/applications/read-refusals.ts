import type { ManagementApi } from '../../api/management-api.ts';
import { listNodes } from '../../api/nodes.ts';
import type { Node } from '../../cluster/cluster.ts';
import { CheckFailed } from '../../errors.ts';
import { readContainerLog } from '../../machines/containers/container-log.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { withoutCutEntry } from '../facts/log-entries.ts';
import { type ConsumerTimeout, parseConsumerTimeouts } from './consumer-timeouts.ts';
import { type Disconnect, parseDisconnect } from './disconnects.ts';
import { parseRefusal, type Refusal } from './refusal.ts';

export type LoggingNode = Pick<Node, 'host' | 'name'>;

/** Reads the refusals of the last hour from a node's log. See `readClientLog`. */
export const readRefusals = async (node: LoggingNode, logFiles: readonly string[], now: number) =>
  (await readClientLog(node, logFiles, now)).refusals;

export interface ClientLog {
  /** Of the last hour. */
  readonly refusals: readonly Refusal[];
  /** Of the last 20 MB of the log, however old. */
  readonly timeouts: readonly ConsumerTimeout[];
  /** Likewise, and only the latest of many. */
  readonly disconnects: readonly Disconnect[];
}

/**
 * Reads what a node's log says about its clients. `now` is this machine's time in ms, and the times of the result
 * follow that clock. Throws CheckFailed if there is no readable log, and the errors of `runAsOwner`.
 */
export async function readClientLog(node: LoggingNode, logFiles: readonly string[], now: number): Promise<ClientLog> {
  const filter = `${script('checks/applications/scripts/select-refusals.sh')}select_refusals`;
  const { lines, zone, ahead } = await readSelected(node, logFiles, now, { onNode: refusalsScript, filter });
  const onOurClock = <T extends Pick<Refusal, 'times'>>(entry: T): T => ({
    ...entry,
    times: entry.times.map((time) => time - ahead),
  });
  return {
    refusals: lines
      .flatMap((line) => parseRefusal(line, zone) ?? [])
      .map(onOurClock)
      .filter(({ times }) => times.some((time) => time > now - 3_600_000)),
    timeouts: parseConsumerTimeouts(lines, zone).map(onOurClock),
    disconnects: lines.flatMap((line) => parseDisconnect(line, zone) ?? []).map(onOurClock),
  };
}

/**
 * Returns the lines that `onNode` selects from a node's log, or `filter` from its container's, with the machine's time
 * zone and the ms by which its clock is ahead. Throws like `readClientLog`.
 */
export async function readSelected(
  { host, name }: LoggingNode,
  logFiles: readonly string[],
  now: number,
  { onNode, filter }: { readonly onNode: string; readonly filter: string },
) {
  const argv = ['sh', '-c', onNode, 'rabbitctl', name, ...logFiles];
  const { container } = host;
  const hasNoFile = container !== undefined && logFiles.length > 0 && !logFiles.some((file) => file.startsWith('/'));
  let output = hasNoFile ? undefined : await runAsOwner(host, argv, { deadline: 30_000 });
  if (container !== undefined && output?.code !== 0) {
    const { text, isShortened } = await readContainerLog(container, { lines: 20_000 });
    // A broker that logs elsewhere prints only its banner.
    if (!/\d{4}-\d\d-\d\d[ T][\d:]{8}.*<\d+\.\d+\.\d+>/.test(text))
      throw new CheckFailed(`${name} logs neither to a file that rabbitctl can read nor to its console`);
    output = await host.run(['sh', '-c', `date '+%s.%N %z'; export LC_ALL=C${filter}`], {
      input: isShortened ? withoutCutEntry(text) : text,
      deadline: 30_000,
    });
  }
  const { code, stdout = '', stderr = '' } = output ?? {};
  const [clock = '', ...lines] = stdout.trim().split('\n');
  const [seconds = '', zone = ''] = clock.split(' ');
  const ahead = Number.parseFloat(seconds) * 1000 - now;
  if (code !== 0 || Number.isNaN(ahead))
    throw new CheckFailed(`${name} has no log file or journal that rabbitctl can read`, { hint: stderr.trim() });
  return { lines, zone, ahead };
}

export const refusalsScript = script('checks/applications/scripts/logged-refusals.sh');

/** Returns the logs that each node reports. A node without statistics reports none. Throws API errors. */
export async function listLogFiles(api: ManagementApi): Promise<ReadonlyMap<string, readonly string[]>> {
  const nodes = await listNodes(api, ['name', 'log_files']);
  return new Map(nodes.map(({ name = '', log_files: files = [] }) => [name, files]));
}

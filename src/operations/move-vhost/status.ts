import type { Cluster } from '../../cluster/cluster.ts';
import { memberNames } from '../../cluster/discovery.ts';
import { whyClosed } from '../../cluster/stored-runs/vhost-moves.ts';
import { asUnknown } from '../../errors.ts';
import { countMessages, messagesText, totalMessages } from '../../queues/message-counts.ts';
import type { RunProgress } from '../../runs/engine/procedure.ts';
import { commandInCluster } from '../../text/advice.ts';
import { moveOptionsOf, type OpenCluster, type VhostMovePlan } from './options.ts';
import { isStillClosed, readRecords } from './record.ts';

/** Describes both sides, also on the target, and if the other cluster is gone. */
export async function progressOf(
  cluster: Cluster,
  openCluster: OpenCluster,
  { options }: VhostMovePlan,
  run: string,
): Promise<RunProgress> {
  const { vhost, from, to } = moveOptionsOf(options);
  const recordIn = async ({ api }: Cluster) =>
    (await readRecords(api, await memberNames(api))).find((one) => one.run === run);
  const isTarget = (await recordIn(cluster))?.role === 'target';
  const describe = async (name: string, isOwn: boolean) => {
    const side = isOwn ? cluster : await openCluster(name);
    const only = ({ type }: { readonly type?: string }) => type !== 'stream';
    const [record, queues] = await Promise.all([
      recordIn(side),
      countMessages(side.api, { vhost, only, acceptsLag: true }).catch(asUnknown),
    ]);
    return `${vhost} on ${name}: ${record?.closed ? 'closed' : 'not closed'}, ${messagesText(queues && totalMessages(queues))}`;
  };
  const sides = [from, to].map(
    async (name, at) => (await describe(name, isTarget === (at === 1)).catch(asUnknown)) ?? `${name} does not answer`,
  );
  const owner = `This is the target. Resume or abort the run on its source: ${commandInCluster(from, 'move-vhost', ['status'])}`;
  return { details: [...(await Promise.all(sides)), ...(isTarget ? [owner] : [])] };
}

export async function closedVhosts({ api }: Cluster): Promise<RunProgress> {
  const details: string[] = [];
  for (const record of await readRecords(api, await memberNames(api)))
    if (await isStillClosed(api, record)) details.push(`${record.vhost} is closed, because ${whyClosed(record)}.`);
  return { details };
}

import { counted } from '../../format/prose.ts';
import { hasLimit, roomIn } from '../../queues/rules/room.ts';
import { withheldIn } from '../../queues/withheld-messages.ts';
import type { ClosingWords } from '../../runs/engine/procedure.ts';
import { commandToType } from '../../text/advice.ts';
import { type CountedQueue, countsPending, type MoveRun } from './move-run.ts';
import type { MoveOptions } from './options.ts';
import { dropText } from './pace.ts';

/** Compares the counts of the queues with those before the move. Clients may have changed them, so a difference is no failure. */
export async function reportArrival(run: MoveRun): Promise<ClosingWords> {
  const { source: name, to } = run.options;
  const { moved, isEstimate } = run.progress;
  const growthOf = (queue: CountedQueue) => queue.counts.messages - run.before(queue.name);
  const compare = async () => {
    const [source, ...targets] = await run.queues(name, ...run.targets);
    const [surplus, arrived] = [growthOf(source) + moved, targets.reduce((sum, queue) => sum + growthOf(queue), 0)];
    const isLate = (queue: CountedQueue) => queue.type === 'quorum' && !run.areCountsCurrent;
    const mayChange = (surplus !== 0 && isLate(source)) || (arrived !== moved && targets.some(isLate));
    return { queues: [source, ...targets], surplus, arrived, mayChange };
  };
  let found = await compare();
  while (found.mayChange) {
    run.report(countsPending);
    await run.engine.clock.sleep(500, run.engine.signal);
    found = await compare();
  }
  const { queues, surplus, arrived } = found;
  // A target that was full for a moment may have refused messages unnoticed.
  const mayHaveRefused = surplus > 0 && arrived < moved && queues.slice(1).some((one) => one.refuses && hasLimit(one));
  const exact = !(isEstimate || mayHaveRefused) || (surplus === 0 && arrived >= moved);
  const [target, has] = to === undefined ? ['The origins', 'have'] : [to, 'has'];
  const { staying = [] } = run.planned;
  const withheld = withheldIn(queues[0]?.definition ?? {});
  const lines = [
    ...queues.map((queue) => `${queue.name}: ${run.before(queue.name)} before, ${queue.counts.messages} now`),
    ...queues
      .slice(1)
      .map((queue) => !queue.refuses && roomIn(queue, run.planned.meanBytes) === 0 && dropText(queue.name)),
    run.left > 0 &&
      `${counted(run.left, 'planned message')} could no longer be taken from ${name}.${isEstimate && run.options.filter ? ' The batch that a fault interrupted is not counted, and may have moved.' : ''}`,
    withheld > 0 &&
      `${name} keeps ${counted(withheld, 'message')} that it does not deliver now, such as delayed ones. Repeat the move when they are ready.`,
    surplus > 0 &&
      `${name} has ${counted(surplus, 'more message')} than expected. Clients may have published or rejected messages meanwhile, or a full or stopped target may have refused some.`,
    arrived < moved &&
      `${target} ${has} ${counted(moved - arrived, 'fewer message')} than expected. Consumers, a message TTL or a length limit may have removed messages.`,
    arrived < moved &&
      queues.slice(1).some(({ isMirrored }) => isMirrored) &&
      'A mirrored queue also loses messages at the end of a partition.',
    arrived > moved &&
      `${target} ${has} ${counted(arrived - moved, 'more message')} than expected. Other clients may have published messages, or a fault may have duplicated some.`,
    ...staying.map(({ messages, cause }) => `${counted(messages, 'message')} stayed in ${name}: ${cause}`),
    staying.length > 0 && !run.options.filter && stayingAdvice(run.options),
  ];
  return {
    message: `${exact ? '' : 'about '}${counted(moved, 'message')} moved from ${name} to ${to ?? counted(run.targets.length, 'queue')}`,
    hint: lines.filter((line) => line !== false).join('\n'),
    moved: { messages: moved, exact },
  };
}

export const stayingAdvice = ({ vhost, source }: MoveOptions, to = 'QUEUE', start = 'To'): string =>
  `${start} move all that is left to one queue: ${commandToType('move-messages', ['run', source], { vhost, to })}`;

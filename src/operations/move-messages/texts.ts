import type { RunOptions } from '../../cluster/runs/run-options.js';
import { counted } from '../../format/prose.js';
import type { Plan } from '../../runs/records/plan.js';

/** The `RunTexts` of `move-messages`. */
export const moveTexts = {
  course: ({ move }: RunOptions) =>
    `A message leaves ${move?.source} only after its target has confirmed it. Messages that arrive from now on stay. A fault can duplicate messages.`,
  question: ({ options: { move }, move: planned }: Plan) =>
    `Move ${counted(planned?.messages ?? 0, 'message')} from ${move?.source} to ${move?.to ?? 'the queues in which they died'}?`,
  nothing: ({ options: { move }, move: planned }: Plan) =>
    planned?.staying?.length
      ? `no message in queue ${move?.source} can return to its origin`
      : `queue ${move?.source} has no ready messages`,
  done: () => ({ message: 'the messages have moved' }),
};

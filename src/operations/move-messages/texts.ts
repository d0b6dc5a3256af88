import { counted } from '../../format/prose.ts';
import type { RunTexts } from '../../runs/progress/run-texts.ts';
import type { MovePlan } from './options.ts';

export const moveTexts: RunTexts<MovePlan> = {
  course: ({ move }) =>
    `A message leaves ${move?.source} only after its target has confirmed it. Messages that arrive from now on stay. A fault can duplicate messages.`,
  question: ({ options: { move }, move: planned }) =>
    `Move ${counted(planned?.messages ?? 0, move?.filter ? 'matching message' : 'message')} from ${move?.source} to ${move?.to ?? 'their origins'}?`,
  nothing: ({ options: { move }, move: planned }) =>
    move?.filter
      ? `no ready message in queue ${move.source} matches the filter${planned?.staying?.length ? ' and can move' : ''}`
      : planned?.staying?.length
        ? `no message in queue ${move?.source} can return to its origin`
        : `queue ${move?.source} has no ready messages`,
  done: () => ({ message: 'the messages have moved' }),
};

import type { NodeProgress } from '../../checks/survey/survey.js';
import type { StateName } from '../../cluster/runs/state-name.js';
import { folded, paragraph, textWidth, wrapped } from '../../format/prose.js';
import { duration } from '../../format/time-text.js';
import type { RunEvent } from '../records/event.js';
import { afterwardsText } from './membership-text.js';
import type { RunCommands } from './renderer.js';

export type RunEndedEvent = Extract<RunEvent, { event: 'ended' }>;

export interface EndedFacts {
  readonly commands: RunCommands;
  /** The current state of each half-done node. */
  readonly states: ReadonlyMap<string, StateName>;
}

/** Returns a run's final summary: outcome, state of each node, next steps and duration. */
export function endedText(ended: RunEndedEvent, facts: EndedFacts): string {
  return paragraphs(
    [folded(headline(ended)), progressLines(ended, facts.states)],
    closingParagraphs(ended, facts.commands),
  );
}

/** Like `endedText` without the nodes, which are already shown above it. */
export function endedTextBelowNodes(ended: RunEndedEvent, { commands }: EndedFacts): string {
  return paragraphs([folded(headline(ended))], closingParagraphs(ended, commands));
}

function headline({ outcome, reason, node, message }: RunEndedEvent): string {
  if (outcome !== 'paused') return `${outcomes[outcome]}: ${message}`;
  if (reason === 'interrupted') return message.charAt(0).toUpperCase() + message.slice(1);
  if (reason === 'canary') return `Paused: ${message}`;
  if (reason === 'lock') return `Paused because the lock was lost: ${message}`;
  return `Paused in ${reason ?? 'between'}${node === undefined ? '' : ` of ${node}`}: ${message}`;
}

const outcomes = {
  done: 'Done',
  'nothing-to-do': 'Nothing to do',
  blocked: 'Blocked, and nothing was changed',
  aborted: 'Aborted',
} as const;

function progressLines({ nodes, outcome }: RunEndedEvent, states: ReadonlyMap<string, StateName>): string {
  const words =
    outcome === 'aborted'
      ? { ...progressLabels, 'to-do': 'as before' }
      : outcome === 'blocked'
        ? { ...progressLabels, 'half-way': 'as before' }
        : progressLabels;
  const lines = (['done', 'half-way', 'to-do'] as const).flatMap((standing) => {
    const names = Object.keys(nodes).filter((name) => nodes[name] === standing);
    const stateOf = (name: string) => (standing === 'half-way' ? states.get(name) : undefined);
    return names.length === 0 ? [] : [group(words[standing], names, stateOf)];
  });
  return lines.join('\n');
}

function group(title: string, names: readonly string[], stateOf: (name: string) => StateName | undefined): string {
  const shown = names.map((name, at) => {
    const state = stateOf(name);
    return `${name}${state === undefined ? '' : ` (${state})`}${at < names.length - 1 ? ',' : ''}`;
  });
  return `  ${title.padEnd(11)}${wrapped(shown, textWidth(103) - 13, ' '.repeat(13))}`;
}

const progressLabels: Readonly<Record<NodeProgress, string>> = {
  done: 'done',
  'half-way': 'half-way',
  'to-do': 'untouched',
};

const closingParagraphs = (ended: RunEndedEvent, commands: RunCommands): readonly string[] => [
  ...(ended.afterwards === undefined ? [] : [paragraph(afterwardsText(ended.afterwards, 'now'))]),
  ...(ended.hint === undefined ? [] : [folded(ended.hint)]),
  ...(ended.outcome === 'paused' ? [nextStepsText(commands)] : []),
  ...(ended.seconds > 0 ? [durationText(ended)] : []),
];

const nextStepsText = ({ resume, status, abort }: RunCommands): string =>
  [`To resume:   ${resume}`, `To inspect:  ${status}`, `To abort:    ${abort}`].join('\n');

function durationText({ seconds, waited, asleep = 0 }: RunEndedEvent): string {
  const slept = asleep === 0 ? '' : ` ${duration(asleep)} in which this machine was asleep or the process was stopped,`;
  return `It took ${duration(seconds)}: ${duration(waited)} waiting for the cluster,${slept} ${duration(Math.max(0, seconds - waited - asleep))} in rabbitctl.`;
}

const paragraphs = (first: readonly string[], rest: readonly string[]): string =>
  [first.filter((text) => text !== '').join('\n'), ...rest].join('\n\n');

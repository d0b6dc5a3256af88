import type { NodeProgress } from '../../checks/survey/survey.ts';
import { runTitle } from '../../cluster/stored-runs/run-kind.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import type { Paint } from '../../format/colours.ts';
import { counted, folded, paragraph, textWidth, wrapped } from '../../format/prose.ts';
import { clockTime, duration } from '../../format/time-text.ts';
import type { Package } from '../../machines/packages/package-manager.ts';
import type { RunEvent } from '../records/event.ts';
import type { Board } from './board.ts';
import { afterwardsText } from './membership-text.ts';
import { outageLines } from './outage-text.ts';
import type { DisplayStyle, RunCommands } from './renderer.ts';
import { changesText, packageChanges, packagesText, stateDescriptions } from './words.ts';

/** Formats an event as log lines: `12:03:41 rabbit@mq2  drain: done in 4.2 s`. Output of other programs follows, indented. */
export function eventLines(event: RunEvent, board: Board, look: DisplayStyle, paint: Paint): readonly string[] {
  const node = 'node' in event && event.node !== undefined ? event.node : 'cluster';
  const { text, tone } = eventText(event, board.packagesOf(node));
  const start = `${clockTime(event.time)} ${look.visible(node).padEnd(board.nameWidth)}  `;
  const [first = '', ...more] = splitLines(text).map(look.visible);
  return [`${start}${paint(first, tone)}`, ...more.map((line) => `${' '.repeat(start.length)}${paint(line, tone)}`)];
}

/** Splits text into lines that are safe for a terminal. */
export const safeLines = (text: string, look: DisplayStyle): readonly string[] => splitLines(text).map(look.visible);

const splitLines = (text: string): readonly string[] => text.trimEnd().split(/\r?\n/);

export type Tone = 'plain' | 'faint' | 'good' | 'active' | 'bad';

/** The text of an event: one line, or several if it quotes another program's output. */
export interface EventText {
  readonly text: string;
  readonly tone: Tone;
}

/**
 * Returns an event's text without time and node. `before` are the node's previous packages. For `ended`, returns only a
 * headline (see `endedText`).
 */
function eventText(event: RunEvent, before?: readonly Package[]): EventText {
  switch (event.event) {
    case 'started': {
      const nodes = `; ${counted(event.nodes.length, 'node')}, in this order: ${event.nodes.join(', ')}`;
      return plainText(
        `${event.resumed ? 'resumed: ' : ''}${runTitle(event)}, run ${event.run}${event.nodes.length > 0 ? nodes : ''}`,
      );
    }
    case 'verdict':
      return { text: `${event.level}: ${event.check}: ${event.message}`, tone: tones[event.level] };
    case 'state':
      return plainText(`${event.state}: ${stateDescriptions[event.state]}`);
    case 'state-done':
      return {
        text: `${event.state}: ${event.already ? 'already done' : `done in ${duration(event.seconds)}`}`,
        tone: 'faint',
      };
    case 'waiting':
      return plainText(`${event.state}: ${waitText(event.state, event.reason)}`);
    case 'warning':
      return { text: `warning: ${event.message}`, tone: 'active' };
    case 'note':
      return plainText(event.message);
    case 'packages':
      return plainText(
        event.when === 'before'
          ? `packages before: ${packagesText(event.packages)}`
          : before === undefined
            ? `packages now: ${packagesText(event.packages)}`
            : `packages: ${changesText(packageChanges(before, event.packages))}`,
      );
    case 'node-done':
      return { text: event.already ? 'already done' : `node done in ${duration(event.seconds)}`, tone: 'good' };
    case 'override':
      return { text: event.message, tone: 'active' };
    case 'ended':
      return { text: `ended: ${event.outcome}`, tone: event.outcome === 'done' ? 'good' : 'bad' };
  }
}

/** A reason such as `installing RabbitMQ 4.2.5 on rabbit@mq2` says by itself what is happening. */
const waitText = (state: StateName, reason: string): string =>
  /^(?!nothing)[a-z]+ing /.test(reason) ? reason : `${stateDescriptions[state]}: ${reason}`;

const plainText = (text: string): EventText => ({ text, tone: 'plain' });

const tones = { ok: 'faint', warning: 'active', blocker: 'bad' } as const;

export type RunEndedEvent = Extract<RunEvent, { event: 'ended' }>;

/** The whole run pauses too, and its last lines have the reason and the hint. */
export const isPauseOfPart = ({ outcome }: RunEndedEvent, { isPart }: DisplayStyle): boolean =>
  isPart === true && outcome === 'paused';

export interface EndedFacts {
  readonly commands: RunCommands;
  readonly isPart?: boolean;
  readonly isBrief?: boolean;
  /** The current state of each half-done node. */
  readonly states: ReadonlyMap<string, StateName>;
}

/** Returns a run's final summary: outcome, state of each node, next steps and duration. */
export function endedText(ended: RunEndedEvent, facts: EndedFacts): string {
  return paragraphs([folded(headline(ended)), progressLines(ended, facts.states)], closingParagraphs(ended, facts));
}

/** Like `endedText` without the nodes, which are already shown above it. */
export function endedTextBelowNodes(ended: RunEndedEvent, facts: EndedFacts): string {
  return paragraphs([folded(headline(ended))], closingParagraphs(ended, facts));
}

function headline({ outcome, reason, node, message }: RunEndedEvent): string {
  if (outcome !== 'paused') return `${outcomes[outcome]}: ${message}`;
  if (reason === 'interrupted') return message.charAt(0).toUpperCase() + message.slice(1);
  if (reason === 'canary') return `Paused: ${message}`;
  if (reason === 'lock') return `Paused because the lock was lost: ${message}`;
  if (reason === undefined) return `Paused: ${message}`;
  const doing = stateDescriptions[reason as StateName];
  return `Paused in ${reason}${node === undefined ? '' : ` of ${node}${doing ? `, while ${doing}` : ''}`}: ${message}`;
}

const outcomes = {
  done: 'Done',
  'nothing-to-do': 'Nothing to do',
  blocked: 'Blocked, and nothing was changed',
  aborted: 'Aborted',
} as const;

export function progressLines({ nodes, outcome }: RunEndedEvent, states: ReadonlyMap<string, StateName>): string {
  // "done" beside a mistyped name would read as a success.
  if (outcome === 'nothing-to-do') return '';
  const words =
    outcome === 'aborted'
      ? { ...progressLabels, 'to-do': 'as before' }
      : outcome === 'blocked'
        ? { ...progressLabels, 'half-way': 'as before' }
        : progressLabels;
  const lines = (['done', 'half-way', 'to-do'] as const).flatMap((standing) => {
    const names = Object.keys(nodes).filter((name) => nodes[name] === standing);
    const stateOf = (name: string) => (standing === 'half-way' ? states.get(name) : undefined);
    // A node whose turn had begun may have been stopped and rolled back.
    const byTitle = Map.groupBy(names, (name) =>
      standing === 'to-do' && states.has(name) ? 'as before' : words[standing],
    );
    return [...byTitle].map(([title, some]) => group(title, some, stateOf));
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

function closingParagraphs(ended: RunEndedEvent, { commands, isPart, isBrief }: EndedFacts): readonly string[] {
  // The last lines of the whole run have the time, and the warnings that remain.
  const goesOn = isBrief && isPart && ended.outcome === 'done';
  const warnings = goesOn ? [] : (ended.applicationWarnings ?? []);
  const outages = outageLines(ended.applicationOutages ?? [], Date.parse(ended.time));
  const applications =
    outages.length === 0 ? [] : [folded(['Applications during the run:', ...outages].join('\n  - '))];
  const hint = ended.hint === undefined ? [] : [folded(ended.hint)];
  return [
    ...(ended.afterwards === undefined ? [] : [paragraph(afterwardsText(ended.afterwards, 'now'))]),
    // The hint of a pause belongs to its reason. That of a finished run follows from what the applications went through.
    ...(ended.outcome === 'paused' ? [...hint, ...applications] : [...applications, ...hint]),
    ...warnings.map(({ message }) => folded(`Warning: ${message}`)),
    ...(ended.outcome === 'paused' ? [nextStepsText(commands)] : []),
    ...(ended.seconds > 0 && !goesOn ? [folded(durationText(ended))] : []),
  ];
}

const nextStepsText = ({ resume, status, abort }: RunCommands): string =>
  [`To resume:   ${resume}`, `To inspect:  ${status}`, `To abort:    ${abort}`].join('\n');

export function durationText(ended: RunEndedEvent): string {
  const { seconds, waited, asleep = 0 } = ended.total ?? ended;
  const paused = ended.total?.paused ?? 0;
  const parts = [
    `${duration(waited)} waiting for the cluster`,
    paused > 0 && `${duration(paused)} paused`,
    asleep > 0 && `${duration(asleep)} in which this machine was asleep or the process was stopped`,
    `${duration(Math.max(0, seconds - waited - asleep - paused))} in rabbitctl`,
  ];
  return `It took ${duration(seconds)}${ended.total ? ' in all' : ''}: ${parts.filter(Boolean).join(', ')}.`;
}

const paragraphs = (first: readonly string[], rest: readonly string[]): string =>
  [first.filter((text) => text !== '').join('\n'), ...rest].join('\n\n');

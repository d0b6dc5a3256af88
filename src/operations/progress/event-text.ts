import type { Paint } from '../../format/colours.js';
import { counted } from '../../format/prose.js';
import { clockTime, duration } from '../../format/time-text.js';
import type { Package } from '../../ssh/packages/package-manager.js';
import type { RunEvent } from '../records/event.js';
import type { Board } from './board.js';
import { changesText, packageChanges, packagesText } from './package-text.js';
import type { DisplayStyle } from './renderer.js';
import { runTitle, stateDescriptions } from './words.js';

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
 * headline (see ended-text.ts).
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
      return plainText(`${event.state}: waiting: ${event.reason}`);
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
      return { text: `override: ${event.message}`, tone: 'active' };
    case 'ended':
      return { text: `ended: ${event.outcome}`, tone: event.outcome === 'done' ? 'good' : 'bad' };
  }
}

const plainText = (text: string): EventText => ({ text, tone: 'plain' });

const tones = { ok: 'faint', warning: 'active', blocker: 'bad' } as const;

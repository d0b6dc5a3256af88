import type { Clock } from '../../async/clock.ts';
import type { RunEvent } from '../records/event.ts';
import { LiveView } from './live-view.ts';
import { LogView } from './log-view.ts';
import type { ShownWarnings } from './shown-warnings.ts';

/** Displays the progress of a run to a user or a program. */
export interface Renderer {
  event(event: RunEvent): void;
  /** Gives up the screen until `resume`. Before a prompt, the view stays on it to inform the answer. */
  suspend(prompts: boolean): void;
  resume(): void;
  /** Leaves the last output on the screen. */
  close(): void;
}

/** The output target. Its size is read for each frame, because windows can be resized. */
export interface Screen {
  write(text: string): void;
  /** Receives progress lines for people while `write` receives JSON. */
  readonly progress?: (text: string) => void;
  /** Shared by a plan, its run and the parts of that run. */
  readonly warnings?: ShownWarnings;
  readonly columns: () => number;
  readonly rows: () => number;
}

/** Text formatting for the screen. */
export interface DisplayStyle {
  readonly colour: boolean;
  /** Returns one line without terminal control characters: names and messages are untrusted. */
  visible(text: string): string;
  /** Truncates text to `columns`. */
  shorten(text: string, columns: number): string;
  /** The full command lines to resume, abort and inspect the run. */
  readonly commands: RunCommands;
  /** The run is a part of another, which prints these commands. */
  readonly isPart?: boolean;
  /** Omits the lines for each step, and the plans of parts. */
  readonly isBrief?: boolean;
}

export interface RunCommands {
  readonly resume: string;
  readonly abort: string;
  readonly status: string;
}

export type RendererKind = 'live' | 'lines' | 'ndjson';

/**
 * `live` is for a terminal, `lines` for a pipe, `ndjson` for a program. `ndjson` writes one JSON line per event and
 * nothing else.
 */
export function openRenderer(kind: RendererKind, screen: Screen, clock: Clock, look: DisplayStyle): Renderer {
  if (kind === 'live') return new LiveView(screen, clock, look);
  if (kind === 'lines') return new LogView(screen, clock, look);
  const progress =
    screen.progress &&
    new LogView({ ...screen, write: screen.progress }, clock, {
      ...look,
      colour: false,
      get commands() {
        return look.commands;
      },
    });
  return {
    event(event) {
      screen.write(`${JSON.stringify(event)}\n`);
      progress?.event(event);
    },
    suspend: () => progress?.suspend(),
    resume: () => progress?.resume(),
    close: () => progress?.close(),
  };
}

import type { Clock } from '../clock.js';
import type { RunEvent } from '../event.js';
import { linesRenderer } from './lines.js';
import { liveRenderer } from './live.js';

/** Displays the progress of a run to a user or a program. */
export interface Renderer {
  event(event: RunEvent): void;
  /** Call before prompting on the terminal. Events in the meantime are shown after `resume`. */
  suspend(): void;
  resume(): void;
  /** Leaves the last output on the screen. */
  close(): void;
}

/** The output target. Its size is read for each frame, because windows can be resized. */
export interface Screen {
  write(text: string): void;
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
  if (kind === 'live') return liveRenderer(screen, clock, look);
  if (kind === 'lines') return linesRenderer(screen, look);
  return {
    event: (event) => screen.write(`${JSON.stringify(event)}\n`),
    suspend: () => {},
    resume: () => {},
    close: () => {},
  };
}

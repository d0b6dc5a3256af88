import { groupByMessage } from '../../checks/finding.ts';
import type { StoredVerdict } from '../../checks/preflight/verdict.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { type Paint, painter } from '../../format/colours.ts';
import { flagOfNote, type RunEvent } from '../records/event.ts';
import type { Board } from './board.ts';
import { eventLines } from './event-text.ts';
import { verdictLines } from './plan-text.ts';
import type { DisplayStyle } from './renderer.ts';
import { ShownWarnings } from './shown-warnings.ts';

/** Collects the messages of brief progress. A verdict about several nodes appears once, with all their names. */
export class BriefMessages {
  readonly #lines: string[] = [];
  readonly #verdicts: StoredVerdict[] = [];
  /** The feature flags that the present step has enabled. They share one line. */
  readonly #flags: string[] = [];
  readonly #paint: Paint;

  readonly board: Board;
  readonly look: DisplayStyle;
  readonly warnings;

  constructor(board: Board, look: DisplayStyle, warnings = new ShownWarnings()) {
    this.board = board;
    this.look = look;
    this.warnings = warnings;
    this.#paint = painter(look.colour);
  }

  /** The board must have followed the event. */
  add(event: RunEvent): void {
    if (this.warnings.repeats(event)) return;
    if ((event.event === 'state-done' || event.event === 'ended') && this.#flags.length > 0) {
      const { version, time, run } = event;
      this.#keep({
        version,
        time,
        run,
        event: 'note',
        message: `enabled feature flags: ${this.#flags.splice(0).join(', ')}`,
      });
    }
    const flag = event.event === 'note' ? flagOfNote(event.message) : undefined;
    if (flag !== undefined) this.#flags.push(flag);
    else if (event.event === 'verdict' && event.level !== 'ok') this.#verdicts.push(event);
    else if (isWorthKeeping(event, this.board)) this.#keep(event);
  }

  #keep(event: RunEvent): void {
    this.#lines.push(...this.#takeVerdicts(), ...eventLines(event, this.board, this.look, this.#paint));
  }

  /** Returns the lines since the last call. */
  take(): readonly string[] {
    return [...this.#lines.splice(0), ...this.#takeVerdicts()];
  }

  #takeVerdicts(): readonly string[] {
    const groups = groupByMessage(this.#verdicts.splice(0), ({ level, check, message }) => [level, check, message]);
    return groups.flatMap((group) => {
      const tone = group.said.level === 'blocker' ? 'bad' : 'active';
      return verdictLines(group).map((line) =>
        this.look.visible(line).replace(/(?<=^ {2})\S/, (mark) => this.#paint(mark, tone)),
      );
    });
  }
}

/** These states write a note for each queue or host name. */
const statesWithRoutineNotes: readonly (StateName | undefined)[] = ['await-mirrors', 'host-names'];

function isWorthKeeping(event: RunEvent, board: Board): boolean {
  // The plan has shown the overrides and passed checks that precede the start.
  if (event.event === 'override') return board.started !== undefined;
  if (event.event === 'verdict') return board.started !== undefined && event.node === undefined;
  if (event.event === 'note') return !statesWithRoutineNotes.includes(board.activityOf(event.node)?.state);
  return event.event === 'warning';
}

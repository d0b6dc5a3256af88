import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../lab/until.ts';
import { faults } from './faults.ts';
import type { Row } from './rows.ts';
import type { Scene } from './scene.ts';
import type { OnLine } from './terminal.ts';

const requests: Readonly<Record<string, RegExp>> = {
  deletion: /^DELETE \/api\/queues\/[^/]+\/(?!rabbitctl)[^/]+$/,
  declaration: /^PUT \/api\/queues\/[^/]+\/(?!rabbitctl)/,
};
/** Any write but those of the lock. */
const anyWrite = /^(PUT|POST|DELETE) (?!.*rabbitctl_lock)/;

/** Watches a command's lines and requests, and begins a row's fault at its moment. The command stands still meanwhile. */
export class Strike {
  /** The request at which the fault begins, if the row needs the proxy. */
  readonly request: RegExp | undefined;
  /** Set at the moment. Resolves when the fault is in place. */
  begun: Promise<unknown> | undefined;
  #child: ChildProcess | undefined;

  readonly scene: Scene;
  readonly row: Row;

  constructor(scene: Scene, row: Row) {
    this.scene = scene;
    this.row = row;
    this.request = requests[row.point ?? ''] ?? (row.fault === 'cut' ? anyWrite : undefined);
  }

  readonly onLine: OnLine = (line, child) => {
    const { state, point, operation } = this.row;
    const moment = new RegExp(`^[\\d:]+ \\S+ +${state}: ${point === 'end' ? 'done' : ''}`);
    if (this.#child !== undefined || !(operation.isNoRun || moment.test(line))) return;
    this.#child = child;
    if (this.request !== undefined) return;
    this.begun = point === 'midway' ? this.#awaitMidway(child).then(() => this.#begin()) : this.#begin();
    // The case awaits it a moment later, and gets the error then.
    this.begun.catch(() => {});
  };

  readonly onRequest = async (request: string): Promise<'pass' | 'cut'> => {
    if (this.#child === undefined || this.begun !== undefined || !this.request?.test(request)) return 'pass';
    this.scene.terminal.note(`at ${request}`);
    this.begun = this.#begin();
    await this.begun;
    return this.row.fault === 'cut' ? 'cut' : 'pass';
  };

  async #awaitMidway(child: ChildProcess): Promise<void> {
    const isMidway = () => child.exitCode !== null || this.row.operation.isMidway?.(this.scene);
    await until('messages to move', isMidway, { every: 30 });
    if (!child.kill('SIGSTOP')) throw new Error('the command ended before messages were seen to move');
    // A new shovel has yet to connect.
    await sleep(200);
  }

  async #begin(): Promise<void> {
    const { scene, row } = this;
    this.#child?.kill('SIGSTOP');
    await faults[row.fault].begin(scene[row.victim], scene);
    scene.terminal.note(`FAULT ${row.fault} ${scene[row.victim].node}`);
    this.#child?.kill('SIGCONT');
  }
}

import { getQueue, listQueues, type Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { type MigrationRun, messagesIn } from './migration-run.ts';

/** One request for a single queue costs about as much as this many rows of a list. */
const rowsPerRequest = 16;

/** The lengths of the queues that a move empties. */
export class SourceCounts {
  #queues = new Map<string, Queue>();
  /** Only a list has their counts. */
  #quorum = new Set<string>();

  readonly run: MigrationRun;
  readonly vhost: string;
  readonly names: readonly string[];

  constructor(run: MigrationRun, vhost: string, names: readonly string[]) {
    this.run = run;
    this.vhost = vhost;
    this.names = names;
  }

  of(name: string): number {
    return messagesIn(this.#queues, name);
  }

  isQuorum(name: string): boolean {
    return this.#quorum.has(name);
  }

  /** Counts at least the `moving` queues again, and all if none is moving. Waits for a queue that does not answer. */
  async refresh(moving: readonly string[]): Promise<void> {
    const { run, vhost, names } = this;
    if (moving.length > 0) run.lists.forget();
    if (moving.length > 0 && run.directCounts?.way === undefined) {
      const answers = (await this.#ask(moving)).filter(({ messages }) => typeof messages === 'number');
      const counted = new Map(answers.map((queue) => [queue.name ?? '', queue]));
      for (const [name, queue] of counted) this.#queues.set(name, queue);
      if (moving.every((name) => counted.has(name))) return;
    }
    this.#queues = new Map(await run.countedQueues(names, vhost));
    this.#quorum = new Set(names.filter((name) => this.#queues.get(name)?.type === 'quorum'));
  }

  async #ask(names: readonly string[]): Promise<readonly Queue[]> {
    const { api, version } = this.run;
    const hasQuorum = names.some((name) => this.#quorum.has(name));
    if (
      hasQuorum ||
      !hasFeature(version, 'current_counts_of_one_queue') ||
      names.length * rowsPerRequest > this.#queues.size
    )
      return listQueues(api, this.vhost, ['messages']);
    return mapSideBySide(names, async (name) => {
      const request = getQueue(api, this.vhost, name);
      return (await isFound(request)) ? request : {};
    });
  }
}

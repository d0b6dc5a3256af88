import { type CurrentUser, getCurrentUser } from '../api/users.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { DataError } from '../errors.ts';
import { isWindows } from '../system/platform.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { amqp10Losses, convertsAmqp10, isFromAmqp10 } from './amqp10.ts';
import { maxBodyBytes } from './message-line.ts';
import { filterForOversizedHeaders } from './oversized-headers.ts';
import type { Delivery } from './session.ts';

interface ReloadOptions {
  readonly removes: boolean;
  readonly allowsInexact: boolean;
}

type Note = (line: string) => void;

const amqp10Reason = `it came over AMQP 1.0, and the copy lacks ${amqp10Losses}`;

/** Names the messages of a dump that load-messages would change or refuse: the first of each kind. */
export class ReloadCheck {
  readonly #options: ReloadOptions;
  readonly #note: Note;
  readonly #user: CurrentUser | undefined;
  readonly #convertsAmqp10: boolean;
  /** The default of max_message_size. */
  readonly #usualMaxBytes: number;
  readonly #warned = new Set<string>();

  static async open(cluster: Cluster, options: ReloadOptions, note: Note): Promise<ReloadCheck> {
    const { rabbitmq } = await cluster.version();
    return new ReloadCheck(options, note, rabbitmq, options.removes ? await getCurrentUser(cluster.api) : undefined);
  }

  private constructor(options: ReloadOptions, note: Note, version: string, user: CurrentUser | undefined) {
    this.#options = options;
    this.#note = note;
    this.#user = user;
    this.#convertsAmqp10 = convertsAmqp10(version);
    this.#usualMaxBytes = hasFeature(version, 'message_limit_of_16_mib') ? 16 * 2 ** 20 : maxBodyBytes;
  }

  /** Returns the message as its line must show it. Throws DataError if it may not be dumped or removed. */
  accept(delivery: Delivery, position: number): Delivery {
    if (delivery.body.length > maxBodyBytes)
      throw new DataError(
        `message ${position} is larger than ${maxBodyBytes / 2 ** 20} MiB, the limit of a message file`,
      );
    if (this.#user !== undefined) this.#warnOfRefusal(delivery, position, this.#user);
    const isConverted = this.#convertsAmqp10 && isFromAmqp10(delivery);
    if (!isConverted && delivery.inexact === undefined) return delivery;
    const reasons = [...(delivery.inexact?.reasons ?? []), ...(isConverted ? [amqp10Reason] : [])];
    const filter = filterForOversizedHeaders(delivery);
    const problem = `message ${position} cannot be loaded again${filter ? '' : ' exactly'}: ${reasons.join('; ')}`;
    const adviceLine =
      filter === undefined
        ? ''
        : `\nload-messages accepts such a message only with --allow-inexact, and after this filter${isWindows ? ' in Git Bash' : ''}: ${filter}`;
    if (this.#options.removes && !this.#options.allowsInexact) {
      const effect = isConverted ? 'these properties are lost' : 'its line keeps the original bytes in raw_properties';
      throw new DataError(problem, { hint: `With --allow-inexact, it is removed too, and ${effect}.${adviceLine}` });
    }
    if (this.#isFirst(filter ? 'headers' : isConverted ? 'protocol' : 'value'))
      this.#note(`Warning: ${problem}. Such lines have the key "inexact".${adviceLine}`);
    return { ...delivery, inexact: { ...delivery.inexact, reasons } };
  }

  /** The file has such a message whole, and another login or setting loads it. */
  #warnOfRefusal({ properties: { user_id: owner }, body }: Delivery, position: number, user: CurrentUser): void {
    if (owner !== undefined && owner !== user.name && !user.tags.includes('impersonator') && this.#isFirst('user'))
      this.#note(
        `Warning: message ${position} has the user_id ${JSON.stringify(owner)}. Only that user, or one with the tag impersonator, can load it again unchanged.`,
      );
    if (body.length > this.#usualMaxBytes && this.#isFirst('size'))
      this.#note(
        `Warning: message ${position} has ${body.length} bytes. It can be loaded again only if the broker's max_message_size is above its default of ${this.#usualMaxBytes}.`,
      );
  }

  #isFirst(kind: string): boolean {
    if (this.#warned.has(kind)) return false;
    this.#warned.add(kind);
    return true;
  }
}

import { AccessRefused } from '../api/errors.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { publish } from '../api/messages.ts';
import { whoAmI } from '../api/users.ts';
import { asUnknown } from '../errors.ts';
import { permits, visiblePermissions } from '../queues/rules/entrance.ts';
import type { Message } from './message.ts';

/**
 * Chooses the exchange through which a message enters a queue. One that came through the default exchange goes that way
 * again, so that its consumer sees no difference. The others take the queue's entrance.
 */
export class WayIn {
  readonly #api: ManagementApi;
  readonly #vhost: string;
  readonly #open: (queue: string) => Promise<string>;
  readonly #entrances = new Map<string, string | AccessRefused>();
  #mayUseDefault: boolean | undefined;

  /** `open` declares the entrance of a queue and returns its name. It is called once, and only if a message needs it. */
  constructor(api: ManagementApi, vhost: string, open: (queue: string) => Promise<string>) {
    this.#api = api;
    this.#vhost = vhost;
    this.#open = open;
  }

  /** Like `find`, but undefined if that needs a request. */
  known(queue: string, message: Message): string | undefined {
    const entrance = this.#entrances.get(queue);
    if ((message.exchange === '' || entrance instanceof AccessRefused) && fitsDefaultExchange(queue, message)) {
      if (this.#mayUseDefault !== false) return this.#mayUseDefault && '';
    }
    if (entrance instanceof AccessRefused) throw entrance;
    return entrance;
  }

  /** Throws AccessRefused if the login may use no way that fits, and other API errors. */
  async find(queue: string, message: Message): Promise<string> {
    if (fitsDefaultExchange(queue, message))
      this.#mayUseDefault ??= await mayUseDefaultExchange(this.#api, this.#vhost);
    const known = this.known(queue, message);
    if (known !== undefined) return known;
    try {
      this.#entrances.set(queue, await this.#open(queue));
    } catch (error) {
      if (!(error instanceof AccessRefused)) throw error;
      this.#entrances.set(queue, error);
    }
    return this.find(queue, message);
  }
}

/** Asks over HTTP: a refusal over AMQP would close the channel, and lose the confirms of earlier messages. */
export async function mayUseDefaultExchange(api: ManagementApi, vhost: string): Promise<boolean> {
  const [user, permissions] = await Promise.all([whoAmI(api), visiblePermissions(api, vhost)]);
  const own = permissions?.find((row) => row.user === user);
  const listed = own && permits(own.write, 'amq.default');
  if (listed !== undefined) return listed;
  // No queue has an empty name, so this message reaches nobody.
  const probe = { exchange: '', routing_key: '', properties: {}, payload: Buffer.of() };
  return (await publish(api, vhost, probe).catch(asUnknown)) !== undefined;
}

/** True if the default exchange would deliver the message to this queue alone. */
export const fitsDefaultExchange = (queue: string, { routingKey, properties: { headers } }: Message): boolean =>
  routingKey === queue && headers?.CC === undefined && headers?.BCC === undefined;

// Reads only the exchanges of a route, because the list of all bindings has one for every queue.

import { type ManagementApi, path } from '../../api/management-api.ts';
import { listPolicies, type Policy } from '../../api/policies.ts';
import { listQueues } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { expectList, expectObject } from '../../api/shapes.ts';
import type { Binding, Exchange } from '../../api/topology.ts';
import { mapMissingObject } from '../../api/vhosts.ts';
import { DataError } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { getDefinition } from './delivery-limit.ts';
import { alternateOf, type RoutingExchange } from './routes.ts';

export interface ReadExchange extends RoutingExchange {
  readonly record: Exchange;
}

/** Reads each exchange of a virtual host once. The methods throw API errors. */
export class RouteReader {
  readonly api: ManagementApi;
  readonly vhost: string;
  readonly #exchanges = new Map<string, Promise<ReadExchange>>();
  #policies: Promise<readonly Policy[]> | undefined;

  constructor(api: ManagementApi, vhost: string, policies?: readonly Policy[]) {
    this.api = api;
    this.vhost = vhost;
    this.#policies = policies && Promise.resolve(policies);
  }

  /** Undefined if it does not exist. The default exchange has the empty name, and neither bindings nor an alternate exchange. */
  async exchange(name: string): Promise<ReadExchange | undefined> {
    // Only HTTP takes this name for the default exchange.
    if (name === 'amq.default') return undefined;
    return (await isFound(this.#once(name))) ? this.#once(name) : undefined;
  }

  /** Like `exchange`, but throws DataError if the exchange or its virtual host does not exist. */
  async existing(name: string): Promise<ReadExchange> {
    const { api, vhost } = this;
    const problem = `There is no exchange "${name}" in virtual host "${vhost}"`;
    const hint = `To list its exchanges: ${commandToType('list_exchanges', [], { vhost })}`;
    return mapMissingObject(api, vhost, this.#once(name), (cause) => new DataError(problem, { hint, cause }));
  }

  policies(): Promise<readonly Policy[]> {
    this.#policies ??= listPolicies(this.api, this.vhost);
    return this.#policies;
  }

  async hasQueue(name: string): Promise<boolean> {
    // No URL can name these, but they are valid routing keys.
    if (/^\.\.?$/.test(name))
      return (await listQueues(this.api, this.vhost, ['name'])).some((one) => one.name === name);
    return name !== '' && isFound(getDefinition(this.api, this.vhost, name));
  }

  #once(name: string): Promise<ReadExchange> {
    return this.#exchanges.getOrInsertComputed(name, () => this.#read(name));
  }

  async #read(name: string): Promise<ReadExchange> {
    const { api, vhost } = this;
    const answers = await Promise.all([
      api.request('GET', path`exchanges/${vhost}/${name || 'amq.default'}`, { query: { disable_stats: true } }),
      name === '' ? [] : api.request('GET', path`exchanges/${vhost}/${name}/bindings/source`),
    ]);
    const [record, bindings] = [expectObject<Exchange>(api, answers[0]), expectList<Binding>(api, answers[1])];
    const alternate = name === '' ? undefined : alternateOf(record, record.policy ? await this.policies() : []);
    return { type: record.type ?? '', bindings, alternate, record };
  }
}

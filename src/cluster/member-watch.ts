import { ApiUnavailable } from '../api/errors.ts';
import { type ManagementApi, type Path, path, type RequestOptions } from '../api/management-api.ts';
import { getCurrentUser } from '../api/users.ts';
import { never, pause, stopwatch } from '../async/clock.ts';
import type { WatchRules } from '../config/settings.ts';
import { DataError, TimedOut, Unavailable } from '../errors.ts';
import type { Cluster, Node } from './cluster.ts';
import { aroundRequests } from './retry.ts';
import { healthAdvice, InMinority, minorityGap, WaitsForPeer } from './sick-errors.ts';
import { forProbes, hasMajority, type Look, listMembers, lookFrom, noAnswer } from './sight.ts';
import { canSeeAllObjects } from './visibility.ts';

/** In ms: the silence after which a read gets a probe, and the age of an answer that still counts for a write. */
const silence = 1000;
/** In ms: how long another member has to answer, before the decision is made without it. */
const peerPatience = 2000;

/** The paths whose answers the server collects from all members. */
const needsPeers = /^(queues|nodes|overview|vhosts$|connections|channels|consumers|stream\/)/;

/**
 * Tells a busy member from one that hangs, waits for a peer, or is cut off. It works below the failover, which gives a
 * request a `failoverTimeout` if another member could take it.
 */
export class MemberWatch {
  readonly #cluster: Cluster;
  readonly #rules: WatchRules;
  readonly #looks = new Map<Node, Look>();
  readonly #sides = new Map<Node, Promise<Unavailable | undefined>>();
  readonly #outvoted = new Set<Node>();
  readonly #probes = new Map<Node, Promise<unknown>>();
  readonly #sinceAnswer = new Map<Node, () => number>();
  #known: Promise<typeof import('./known-answers.ts')> | undefined;

  constructor(cluster: Cluster, rules: WatchRules) {
    this.#cluster = cluster;
    this.#rules = rules;
  }

  /** True once a read has waited for a silent peer. */
  get hasStalled(): boolean {
    return this.#known !== undefined;
  }

  /** True if the node was found cut off, beside a majority that answers. */
  isOutvoted(node: Node): boolean {
    return this.#outvoted.has(node);
  }

  /** Returns `api`, which belongs to `node`, under this watch. */
  watched(node: Node, api: ManagementApi): ManagementApi {
    const watched = aroundRequests(api, async (method, send, _isStreamed, target, options = {}) => {
      // The probes have the usual login, which may be wrong or may need a prompt.
      if (options.login !== undefined) return send();
      const answer =
        method === 'GET'
          ? await this.#read(node, send, target, options)
          : await this.#beforeWrite(node, options).then(() => send());
      this.#sinceAnswer.set(node, stopwatch());
      return answer;
    });
    return this.#rules.besideSilentPeer === 'known' ? this.#withKnownAnswers(watched) : watched;
  }

  /** For an answer that bypasses the watch, as that of a node tool. It takes longer than this look. */
  reportSilentPeers(node: Node): void {
    void this.#look(node).whole.then((sight) => {
      if (sight?.awaited.length) this.#rules.reportSilence?.(new WaitsForPeer(node, sight));
    });
  }

  async #read<T>(node: Node, send: (changed?: RequestOptions) => Promise<T>, target: Path, options: RequestOptions) {
    const { failoverTimeout, ...unlimited } = options;
    const side = this.#requireMajority(node, options);
    side.catch(noAnswer);
    const state = { isOver: false };
    const mayStall = this.#rules.besideSilentPeer !== undefined && needsPeers.test(target);
    try {
      const answer = await Promise.race([
        // The time limit of the failover then applies to the probes, so that a long list is not asked twice.
        send(this.#rules.seeksMajority ? unlimited : options),
        ...(failoverTimeout === undefined ? [] : [this.#untilDead(node, options, state)]),
        ...(mayStall ? [this.#untilStalled(node, state)] : []),
      ]);
      state.isOver = true;
      await side;
      return answer;
    } catch (error) {
      state.isOver = true;
      // The other side may have the object, or an answer.
      if (error instanceof DataError || error instanceof WaitsForPeer) await side;
      if (!(error instanceof TimedOut) || error.hint || !mayStall || this.#names.length < 2) throw error;
      // With -n, the request may have waited for an identity check that began much earlier.
      const sight = await Promise.race([this.#look(node).whole, pause(silence)]);
      if (sight?.awaited.length) throw new WaitsForPeer(node, sight);
      const suspect = sight?.missing.length
        ? `${sight.missing.join(', ')} does not answer its peers.`
        : 'A node may hang.';
      throw new TimedOut(error.message, { hint: `${suspect} ${healthAdvice()}`, cause: error });
    }
  }

  /** A write that has been sent cannot go to another member, so this one must show that it is well. */
  async #beforeWrite(node: Node, options: RequestOptions): Promise<void> {
    if (options.failoverTimeout === undefined || (this.#sinceAnswer.get(node)?.() ?? Infinity) < silence) return;
    const ask = () => node.address.request('GET', path`whoami`, limitsOf(options));
    await this.#read(node, ask, path`whoami`, options).catch((error: unknown) => {
      if (error instanceof DataError) return;
      // The command's guards have read from this member, and another may be on the other side of a partition.
      if (!(error instanceof ApiUnavailable) || !error.reached || this.#sinceAnswer.has(node)) throw error;
      throw new ApiUnavailable(error.why, error.message, { reached: false, hint: error.hint, cause: error });
    });
  }

  /** Rejects once the node fails a probe, or a peer confirms its silence. */
  async #untilDead(node: Node, options: RequestOptions, state: { isOver: boolean }): Promise<never> {
    const { failoverTimeout: share = 0 } = options;
    const first = Math.min(silence, share / 2);
    const limits = { ...limitsOf(options), failoverTimeout: share - first };
    for (let wait = first; ; wait = Math.min(2 * wait, 8000)) {
      await pause(wait);
      if (state.isOver) return never();
      await this.#probes.getOrInsertComputed(node, () =>
        this.#probe(node, limits).finally(() => this.#probes.delete(node)),
      );
    }
  }

  async #probe(node: Node, limits: RequestOptions): Promise<void> {
    // Any answer shows life, also a refusal or a proxy's error page.
    const own = getCurrentUser(forProbes(node.address, limits)).then(
      () => true,
      (error: unknown) => {
        if (error instanceof ApiUnavailable && error.why === 'timeout') throw error;
        return noAnswer(error) ?? true;
      },
    );
    if (await Promise.race([own, pause(200)])) return;
    const peers = this.#rules.asksPeers ? this.#cluster.nodes.filter((other) => other !== node) : [];
    const witnesses = peers.map(async (peer) => ((await misses(peer, node).catch(noAnswer)) ? false : never()));
    if (await Promise.race([own, ...witnesses])) return;
    throw new ApiUnavailable('timeout', `${node.name} answers neither a probe nor its peers`, { reached: true });
  }

  /** Rejects if the node waits for a peer. */
  async #untilStalled(node: Node, state: { isOver: boolean }): Promise<never> {
    await pause(this.#known === undefined ? silence : silence / 4);
    const sight = state.isOver ? undefined : await this.#look(node).whole;
    if (sight?.awaited.length) throw new WaitsForPeer(node, sight);
    return never();
  }

  /** Rejects with InMinority if a member of the majority can take the request. Otherwise reports the gap. */
  async #requireMajority(node: Node, { failoverTimeout }: RequestOptions): Promise<void> {
    if (!this.#rules.seeksMajority || this.#names.length < 2) return;
    const gap = await this.#sides.getOrInsertComputed(node, async () => {
      const sight = await this.#look(node).side;
      if (sight === undefined || hasMajority(sight)) return undefined;
      const others = await this.#cluster.named(sight.missing);
      const majority = Promise.withResolvers<true>();
      const states = others.map(async (other) => {
        const isStopped = refusesConnections(other);
        const seen = await Promise.race([this.#look(other).side, pause(peerPatience)]);
        if (seen?.members.includes(node.name) && !seen.missing.includes(other.name)) {
          if (hasMajority(seen) && this.#cluster.nodes.includes(other)) majority.resolve(true);
          return seen.missing.includes(node.name) ? 'apart' : 'unknown';
        }
        // No node misses itself, so a load balancer has led to another one.
        if (seen?.missing.includes(other.name)) return 'unknown';
        return seen !== undefined || (await isStopped) ? 'gone' : 'unknown';
      });
      const found = await Promise.race([majority.promise, Promise.all(states)]);
      if (found === true) this.#outvoted.add(node);
      // Members that are merely stopped leave no other side. One of two that is silent is probably rebooting.
      const isHalf = sight.missing.length === sight.members.length / 2;
      const isSplit = found === true || found.includes('apart') || (!isHalf && found.includes('unknown'));
      return isSplit ? minorityGap(node.name, sight) : undefined;
    });
    if (this.#outvoted.has(node) && failoverTimeout !== undefined) throw new InMinority(node.name);
    if (gap !== undefined) this.#rules.reportMinority?.(gap);
  }

  #look(node: Node): Look {
    return this.#looks.getOrInsertComputed(node, () => lookFrom(node, this.#names));
  }

  get #names(): readonly string[] {
    const names = [...this.#cluster.nodes.map(({ name }) => name), ...(this.#cluster.listedNames ?? [])];
    return [...new Set(names)].filter((name) => name.includes('@'));
  }

  #withKnownAnswers(api: ManagementApi): ManagementApi {
    const instead = async (error: unknown, target: Path, options: RequestOptions | undefined) => {
      if (!(error instanceof WaitsForPeer)) throw error;
      this.#known ??= import('./known-answers.ts');
      const known = await (await this.#known).knownAnswer(error, target, options);
      if (known?.isWhole !== true) this.#rules.reportSilence?.(error);
      if (known === undefined) throw error;
      return known.answer;
    };
    return {
      ...api,
      request: (method, target, options) =>
        api.request(method, target, options).catch((error: unknown) => instead(error, target, options)),
      async *items(target, options) {
        try {
          yield* api.items(target, options);
        } catch (error) {
          yield (await instead(error, target, options)) as readonly unknown[];
        }
      },
    };
  }
}

/**
 * Whether a peer that answers has dropped the node, or gets no answer from it either. A node that is only busy answers
 * its peers. Throws API errors.
 */
async function misses(peer: Node, { name }: Node): Promise<boolean> {
  const api = forProbes(peer.address);
  const elapsed = stopwatch();
  const user = await getCurrentUser(api);
  const sight = await Promise.race([
    canSeeAllObjects(user) ? listMembers(api) : never(),
    pause(peerPatience + 4 * elapsed()),
  ]);
  return sight?.missing.includes(name) ?? true;
}

const refusesConnections = (node: Node): Promise<boolean> =>
  getCurrentUser(forProbes(node.address, { deadline: peerPatience })).then(
    () => false,
    (error: unknown) => noAnswer(error) ?? (error instanceof Unavailable && 'why' in error && error.why === 'refused'),
  );

const limitsOf = ({ signal, deadline, failoverTimeout }: RequestOptions): RequestOptions => ({
  ...(signal && { signal }),
  ...(deadline !== undefined && { deadline }),
  ...(failoverTimeout !== undefined && { failoverTimeout }),
});

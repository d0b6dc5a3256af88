// The steps of a move. Each can be repeated, so a resumed run takes all that lie before its point of no return again.

import { fetchBroker } from '../../definitions/import-preview.ts';
import { CheckFailed } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { duration } from '../../format/time-text.ts';
import { hashExchangeType } from '../../queues/shards.ts';
import { withheldIn } from '../../queues/withheld-messages.ts';
import type { ClosingWords } from '../../runs/engine/procedure.ts';
import type { MovedMessages } from '../../runs/records/event.ts';
import { loadFlowNotes, saveFlowNotes } from '../../runs/steps/application-notes.ts';
import { demandOneSide } from '../../runs/steps/one-side.ts';
import { runHook } from '../../runs/steps/run-hook.ts';
import { noteFlows, noteStop } from '../../runs/steps/watch-flows.ts';
import { refuseAutoDeleteLoss } from '../../runs/vhosts/auto-delete-queues.ts';
import { demandWholeVhost } from '../../runs/vhosts/half-created.ts';
import { borrowPermissions } from '../../runs/vhosts/permissions.ts';
import { commandInCluster, lines } from '../../text/advice.ts';
import type { Broker } from '../../versions/refusals/refusals.ts';
import { checkArrival, expectedCounts } from './arrival.ts';
import { faultOf } from './both-sides.ts';
import { compareDefinitions, isMoved } from './compare.ts';
import { copyAccess, copyPolicies, copyQueues, copyRings, copyTopology, copyVhost, refuseBlockers } from './copy.ts';
import { definitionVerdicts } from './definition-checks.ts';
import { type Definitions, readDefinitions, withRecord } from './definitions.ts';
import { leftoverVerdicts } from './move-checks.ts';
import { type MoveOptions, moveOptionsOf } from './options.ts';
import { isStillClosed } from './record.ts';
import { moveCommand, type Side } from './side.ts';
import { noteRehearsal, noteServed } from './standing.ts';
import { targetVerdicts } from './target-checks.ts';
import { duplicatesText, nextSteps, stayingText } from './texts.ts';
import { type Count, countQueues, keepLeases, silenceOf, Transfer } from './transfer.ts';
import { WithheldWatch } from './withheld.ts';

export class Move {
  readonly #options: MoveOptions;
  readonly #transfer: Transfer;
  /** An earlier process has moved messages, and has not counted them. */
  readonly #isResumed: boolean;
  readonly #withheld: WithheldWatch;
  #broker: Broker;
  #hasOrderedRings = false;
  #handedOver: readonly string[] = [];
  /** Ends the renewal of the leases of the queues that only the target has. */
  #stopRenewingOwn: (() => Promise<void>) | undefined;

  readonly source: Side;
  readonly target: Side;
  /** Told what the operator must know from then on. */
  readonly onOpen: (words: string) => void;

  constructor(source: Side, target: Side, onOpen: (words: string) => void) {
    this.source = source;
    this.target = target;
    this.onOpen = onOpen;
    this.#options = moveOptionsOf(source.engine.plan.options);
    this.#broker = { version: target.version };
    this.#isResumed = source.record.counted !== undefined;
    this.#withheld = new WithheldWatch(source, this.#options);
    this.#transfer = new Transfer(source, target, {
      judgeWithheld: (queues) => this.#withheld.judge(queues),
      selects: (queue) => isMoved(queue, this.#broker),
      declare: (names) => this.#declareMissing(names),
      beforeMoving: async (counts) => {
        if (counts.some(({ ready }) => ready)) await this.#demandWholeClusters();
        if (source.record.counted === undefined && !source.record.opened)
          await source.save({ counted: expectedCounts(counts) });
      },
    });
  }

  async run(outage: { begin(): void; end(): void }): Promise<ClosingWords> {
    const { source, target } = this;
    const { vhost, from, to, definitionsOnly } = this.#options;
    if (source.record.ended) return this.#closingWords();
    this.#broker = await fetchBroker(target.api, target.version);
    if (definitionsOnly) {
      await source.always('copy-definitions', () =>
        noteRehearsal(source, target)
          .then(() => this.#prepareTarget())
          .then(() => this.#copy())
          .then(() => {}),
      );
      return this.#closingWords();
    }
    if (!source.record.opened) await this.#switchOver(outage).finally(() => this.#stopRenewingOwn?.());
    await source.always('let-in', async () => {
      const since = target.record.closed && source.record.closed?.since;
      if (since && !(await isStillClosed(source.api, source.record))) await source.close();
      await target.open(source.record.closed?.maxConnections);
      if (since) await source.save({ outageSeconds: (source.engine.clock.now() - since) / 1000 });
      const message = lines(`${to} serves ${vhost}, and ${from} stays closed`, ...nextSteps(source.engine.plan));
      if (since) source.engine.emit({ event: 'note', message });
      this.onOpen(message);
    });
    await source.always('last-messages', async () => {
      const before = this.#transfer.total;
      await borrowPermissions(target, vhost, { toEnter: true });
      await source.close();
      await this.#transfer.untilEmpty({ settles: true });
      const late = this.#transfer.total - before;
      if (late > 0 && before > 0) source.warn(`${counted(late, 'message')} moved only after ${to} had opened`);
      await source.save({ moved: this.#count(late) });
    });
    return this.#closingWords();
  }

  async #switchOver(outage: { begin(): void; end(): void }): Promise<void> {
    const { source, target } = this;
    const { hookSwitch } = source.engine.plan.options;
    let wanted: Definitions | undefined;
    await source.always('copy-definitions', async () => {
      if (source.record.closed && source.record.hook !== 'done') outage.begin();
      await noteServed(source, target);
      await this.#prepareTarget();
      if (!target.record.closed) await refuseAutoDeleteLoss(target.engine, target.vhost, target.name);
      await target.connect();
      await target.close();
      const [ours, theirs] = await this.#read();
      const known = new Set(ours.queues.map(({ name }) => name));
      const own = theirs.queues.filter(({ name }) => !known.has(name));
      await this.#stopRenewingOwn?.();
      this.#stopRenewingOwn = keepLeases([target], own);
      if (!this.#isResumed) await this.#refuseLeftovers(known);
      await source.connect();
      await this.#copy();
      if (hookSwitch && !source.record.closed) await this.#noteFlows();
      // A queue can expire as soon as its clients are out.
      wanted = await this.#copy();
    });
    const queues = wanted?.queues ?? [];
    const runsHook = hookSwitch !== undefined && source.record.hook !== 'done';
    const stopRenewing = keepLeases([source, target], queues);
    try {
      await source.always('lock-out', async () => {
        if (!source.record.closed) await refuseAutoDeleteLoss(source.engine, source.vhost, source.name);
        if (!source.record.closed) outage.begin();
        await source.close();
      });
      await source.always('move', async () => {
        await this.#copy(true);
        await this.#transfer.untilEmpty();
        await checkArrival(this.#transfer, !runsHook);
        const leased = queues.filter(({ expires }) => Number.isFinite(expires)).map(({ name }) => name);
        if (leased.length > 0) await this.#declareMissing(new Set(leased), wanted);
        await this.#demandWholeClusters();
      });
      // A node of the target may restart while the hook runs.
      const switchOver = () => this.#runHook(outage).then(() => checkArrival(this.#transfer, true));
      if (runsHook) await source.always('hook-switch', switchOver);
    } finally {
      await stopRenewing();
    }
    source.engine.signal.throwIfAborted();
    outage.end();
    noteStop(source.engine);
    await source.save({ opened: true, handedOver: this.#handedOver, targetServed: target.record.served });
  }

  async #prepareTarget(): Promise<void> {
    const { target } = this;
    await demandWholeVhost(target.api, target.vhost, (...call) => commandInCluster(target.name, ...call));
    await copyVhost(target, ...(await this.#read()));
    await borrowPermissions(target, target.vhost);
  }

  #read({ withHashes = false } = {}): Promise<[Definitions, Definitions]> {
    const read = async ({ cluster, vhost, record }: Side) =>
      withRecord(await readDefinitions(cluster, vhost, { withHashes }), record, record.peers);
    return Promise.all([read(this.source), read(this.target)]);
  }

  /** Applications may have declared more since the plan, so this judges again. Returns the definitions of the source. */
  async #copy(areClientsOut = false): Promise<Definitions> {
    const [source, target] = await this.#read({ withHashes: true });
    const options = this.#options;
    const comparison = compareDefinitions(source, target, this.#broker, areClientsOut);
    const judged = { options, source, target, comparison };
    refuseBlockers(this.source, [...definitionVerdicts(judged), ...(await targetVerdicts(this.target.api, judged))]);
    const { missing } = comparison;
    await copyPolicies(this.target, comparison);
    await copyTopology(this.target, missing);
    const rings = new Set<unknown>(
      source.exchanges.filter(({ type }) => type === hashExchangeType).map(({ name }) => name),
    );
    if (this.#hasOrderedRings ? missing.bindings.some((one) => rings.has(one.source)) : rings.size > 0)
      await copyRings(this.source, this.target, [...target.bindings, ...missing.bindings], options.definitionsOnly);
    this.#hasOrderedRings = true;
    await copyAccess(this.target, source, comparison);
    this.#handedOver = comparison.handedOver;
    return source;
  }

  async #declareMissing(names: ReadonlySet<string>, earlier?: Definitions): Promise<void> {
    const [source, target] = await this.#read();
    const { missing } = compareDefinitions(earlier ?? source, target, this.#broker, earlier === undefined);
    await copyQueues(this.target, missing, names);
  }

  /** The clients of a rehearsal are out by now, so the counts are final. Records them. Only the `known` queues get messages. */
  async #refuseLeftovers(known: ReadonlySet<string>): Promise<void> {
    const { source, target } = this;
    let counts: readonly Count[] = [];
    await target.wait(async () => {
      counts = await countQueues(target, (queue) => isMoved(queue, this.#broker));
      const filled = counts.flatMap(({ queue, ready }) =>
        (ready || withheldIn(queue.definition)) && known.has(queue.name) ? queue : [],
      );
      refuseBlockers(
        source,
        leftoverVerdicts(this.#options, filled, target.record.hasRest ? target.record : target.record.earlier),
      );
      return silenceOf(target, counts) ?? true;
    });
    const kept = counts
      .map(({ queue: { name, type, counts }, ready = 0 }) => ({
        name,
        messages: type === 'quorum' ? ready : (counts?.messages ?? 0),
      }))
      .filter(({ messages }) => messages > 0);
    if (kept.length > 0 || target.record.kept) await target.save({ kept });
  }

  async #demandWholeClusters(): Promise<void> {
    await Promise.all([demandOneSide(this.source.engine), demandOneSide(this.target.engine)]);
  }

  /** The other virtual hosts do not move, so the target will not have their flows. */
  async #noteFlows(): Promise<void> {
    const { engine, vhost } = this.source;
    await noteFlows(engine, `the move of ${vhost}`, vhost, this.target.version);
    const notes = loadFlowNotes(engine);
    if (notes) saveFlowNotes(engine, { ...notes, flows: notes.flows.filter((flow) => flow.vhost === vhost) });
  }

  async #runHook(outage: { end(): void }): Promise<void> {
    const { source } = this;
    const { engine, position } = source;
    const { vhost, from, to } = this.#options;
    const argv = engine.plan.options.hookSwitch?.argv ?? [];
    await source.save({ hook: 'begun' });
    const note = (message: string) => engine.emit({ event: 'note', message });
    const code = await runHook(engine, argv, {
      env: { VHOST: vhost, FROM: from, TO: to },
      timeout: position.timeout,
      note,
    });
    if (code !== 0)
      throw new CheckFailed(`the hook ${argv[0]} failed with code ${code}`, {
        hint: `A resume runs it again, or the program that you give it with --hook-switch. ${to} is still closed while the hook runs, so it must not wait for the applications.`,
      });
    outage.end();
    // If the hook has switched the address of the source too, the write fails. That must not abort the run.
    source.record = { ...source.record, hook: 'done' };
    await source.save();
  }

  /** `late` messages have moved after the target had opened. A restarted node of the source can repeat them. */
  #count(late = 0): MovedMessages {
    const { total, failures } = this.#transfer;
    const expected = this.source.record.counted?.reduce((sum, { messages }) => sum + messages, 0) ?? 0;
    const exact = !this.#isResumed && failures === 0;
    const { arrived } = this.source.record;
    if (arrived) return { messages: arrived.messages + late, exact, duplicates: arrived.surplus + late };
    // After a failure, the total includes the repeated messages.
    return { messages: exact || expected === 0 ? total : expected, exact };
  }

  async #closingWords(): Promise<ClosingWords> {
    const { source, target } = this;
    const { vhost, from, to, definitionsOnly } = this.#options;
    if (definitionsOnly)
      return {
        message: `${to} has the definitions of ${vhost}, and ${from} goes on serving`,
        hint: target.record.closed
          ? `An earlier move has closed ${vhost} on ${to}. To open it: ${await target.openingCommand()}`
          : `Try your applications on ${to}. Before the move, stop them and purge their queues there.`,
      };
    const { moved = this.#count(), outageSeconds } = source.record;
    const { messages, exact, duplicates } = moved;
    const isCounted = exact || duplicates !== undefined;
    const out = outageSeconds === undefined ? '' : `; it was closed for ${duration(outageSeconds)}`;
    return {
      message: `${to} serves ${vhost}, and got ${isCounted ? '' : 'about '}${counted(messages, 'message')}${out}`,
      hint: lines(
        !isCounted && 'The move was interrupted, so some messages may be there twice.',
        duplicates ? duplicatesText(duplicates) : undefined,
        ...nextSteps(source.engine.plan),
        await faultOf(source.engine, target.cluster, to),
        stayingText(source.engine.plan),
        this.#withheld.closingText(),
        `${from} stays closed, and keeps its definitions. To go back: ${moveCommand(target, source)}`,
      ),
      moved,
    };
  }
}

import { TagNeeded } from '../../api/errors.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import { describeMemberFaults, type MemberView, readMemberView } from '../../cluster/member-states.ts';
import { isStoppedByRun, mayStartDuringRun } from '../../cluster/stored-runs/lock-record.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { endsStopped, hasParts, stopsCluster, takesFailedNode } from '../../cluster/stored-runs/run-kind.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { asUnknown } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { findMajority, isOfMajority } from '../reach/majority-side.ts';
import type { RunResult } from '../records/event.ts';
import type { Engine } from './engine.ts';

type WatchedRun = Pick<Engine, 'cluster' | 'members' | 'outsiders' | 'plan' | 'signal' | 'emit'>;

/** A node answers late while it waits for a silent peer. A turn does not wait for that; the last words do. In ms. */
const deadlines = { short: 5000, long: 30_000 };

/** Knows which members are missing or split off during a run, and keeps its requests on the side of the majority. */
export class MemberWatch {
  readonly #run: WatchedRun;
  #view: MemberView | undefined;
  /** The member that gave `#view`, if its name is known. */
  #witness: string | undefined;
  #reported: readonly string[] = [];
  #position: { readonly node?: string | undefined; readonly state?: StateName } = {};
  /** The user may not list the members. */
  #isRefused = false;

  constructor(run: WatchedRun) {
    this.#run = run;
  }

  /** True if the member was missing or split off at the last answer. */
  isApart(name: string): boolean {
    return this.#view !== undefined && [...this.#view.missing, ...(this.#view.split ?? [])].includes(name);
  }

  /** Returns a member to name in a command in place of this one, if it has failed. */
  standIn(name: string): string | undefined {
    return this.isApart(name) ? this.#run.members.find((one) => !this.isApart(one.name))?.name : undefined;
  }

  /** Reports the members that have gone or returned since the last step. `node` has its turn, so the run may have stopped it. */
  async beforeStep(state: StateName, node?: string): Promise<void> {
    const { outsiders, emit } = this.#run;
    this.#position = { node, state };
    const view = await this.look();
    if (view === undefined) return;
    const isOwn = (name: string) => name === node || outsiders.some((one) => one.name === name);
    const apart = view.members.filter((name) => this.isApart(name) && !isOwn(name));
    for (const name of apart.filter((one) => !this.#reported.includes(one))) {
      const fault = view.missing.includes(name) ? 'is down or cut off' : 'is split off by a partition';
      emit({ event: 'warning', message: `the member ${name} ${fault}` });
    }
    for (const name of this.#reported.filter((one) => view.members.includes(one) && !this.isApart(one)))
      emit({ event: 'note', message: `the member ${name} is back` });
    this.#reported = apart;
  }

  /** Asks for the members. Returns undefined if they are unknown, or if this run may have stopped any of them. */
  async look(): Promise<MemberView | undefined> {
    if (this.#ownsAllNodes) return undefined;
    // Without turns the request fails over, and a short deadline would move the run away from a node that is only busy.
    return this.#ask(this.#run.plan.nodes.length > 0 ? deadlines.short : deadlines.long);
  }

  /** Adds the missing members and their remedies to the last words. A pause advises nothing for a node that the run has stopped. */
  async closing<Words extends RunResult>(words: Words): Promise<Words> {
    const { kind } = this.#run.plan.options;
    const isOpen = words.outcome === 'paused';
    if (isOpen ? stopsCluster(kind) : endsStopped(kind) && words.outcome === 'done') return words;
    // That state may have deleted the user of this run.
    const view = this.#position.state === 'guest' ? this.#view : await this.#ask(deadlines.long);
    const adding = (lines: readonly string[]): Words =>
      lines.length === 0 ? words : { ...words, hint: [words.hint || [], lines].flat().join('\n') };
    if (view === undefined)
      return adding(
        this.#mayAsk ? [`The members could not be checked. To check them: ${commandToType('health')}`] : [],
      );
    const { missing, split } = view;
    const mayStart = (name: string) => !isOpen || mayStartDuringRun({ kind, ...this.#position }, name);
    const isOwn = (name: string) => isOpen && (isStoppedByRun(this.#position, name) || this.#isLeftToRun(name));
    const failed = missing.filter((name) => !isOwn(name));
    // The pause of a whole repeats the hint of its part.
    const lines =
      isOpen && this.#ownsAllNodes
        ? []
        : describeMemberFaults({ missing: failed, split, cutOff: await this.#answering(failed) }, mayStart);
    return { ...adding(lines), missingMembers: missing, splitMembers: split };
  }

  /** Returns those of these members that answer over HTTP, and so need no start. */
  async #answering(names: readonly string[]): Promise<readonly string[]> {
    const { members, signal } = this.#run;
    const ask = ({ name, node }: Member) =>
      node.api.request('GET', path`whoami`, { deadline: deadlines.short, signal }).then(
        () => name,
        (error: unknown) => (signal.aborted ? undefined : asUnknown(error)),
      );
    const answers = await Promise.all(members.filter(({ name }) => names.includes(name)).map(ask));
    return names.filter((name) => answers.includes(name));
  }

  /** A node that is repaired or removed may be down. Before the first step, so may any node that had its turn. */
  #isLeftToRun(name: string): boolean {
    const { options, nodes } = this.#run.plan;
    if (takesFailedNode(options.kind)) return options.nodes?.[0] === name;
    return this.#position.state === undefined && nodes.some((node) => node.name === name);
  }

  get #ownsAllNodes(): boolean {
    const { kind } = this.#run.plan.options;
    return stopsCluster(kind) || hasParts(kind);
  }

  get #mayAsk(): boolean {
    const { members, outsiders, signal, cluster } = this.#run;
    return members.length + outsiders.length > 1 && !this.#isRefused && !signal.aborted && !cluster.awaitsInstall;
  }

  async #ask(deadline: number): Promise<MemberView | undefined> {
    if (!this.#mayAsk) return undefined;
    const { cluster, members, plan, signal } = this.#run;
    const read = (api: ManagementApi) =>
      readMemberView(api, { deadline, signal }).catch((error: unknown) => {
        this.#isRefused ||= error instanceof TagNeeded;
        return signal.aborted ? undefined : asUnknown(error);
      });
    const peers = members.filter(({ name }) => name !== this.#position.node);
    // A run without turns may have only one address, such as a load balancer's.
    const first = plan.nodes.length === 0 ? undefined : (peers.find(({ name }) => name === this.#witness) ?? peers[0]);
    let view = await read(first?.node.api ?? cluster.api);
    // A node that has lost its data lists only itself.
    if (view?.members.length === 1 && members.length > 1) view = undefined;
    if (view === undefined ? first !== undefined : !isOfMajority(view, first?.name)) {
      const found = await findMajority(
        members.filter((one) => one !== first).map(({ node }) => node),
        read,
      );
      if (found && (found.isMajority || view === undefined)) [view, this.#witness] = [found.view, found.name];
    }
    if (view === undefined) return undefined;
    this.#view = view;
    cluster.avoid?.(view.members.filter((name) => this.isApart(name)));
    return view;
  }
}

import { clusterStates, type StateName } from '../../cluster/stored-runs/state-name.ts';
import type { Package } from '../../machines/packages/package-manager.ts';
import type { RunEvent } from '../records/event.ts';

/** The current activity of a node or the whole cluster. */
export interface Activity {
  readonly state: StateName;
  /** ms since 1970. */
  readonly since: number;
  /** The reason from the last `waiting` event. */
  readonly reason?: string;
}

export interface NodeRow {
  readonly name: string;
  readonly status: 'to-do' | 'active' | 'done' | 'stopped';
  readonly activity?: Activity;
  /** Duration of a finished node's turn. */
  readonly seconds?: number;
  readonly already?: boolean;
}

type StartedEvent = Extract<RunEvent, { event: 'started' }>;
type EndedEvent = Extract<RunEvent, { event: 'ended' }>;

/** The view model of a run, built from its events. */
export class Board {
  #run = '';
  readonly #rows = new Map<string, NodeRow>();
  #started: StartedEvent | undefined;
  #ended: EndedEvent | undefined;
  #whole: Activity | undefined;
  #begun = false;
  readonly #packages = new Map<string, readonly Package[]>();
  #nameWidth = 'cluster'.length;

  /** The run's id. */
  get run(): string {
    return this.#run;
  }

  get started(): StartedEvent | undefined {
    return this.#started;
  }

  /** True once there is a board to draw. Until then only messages are shown. */
  get begun(): boolean {
    return this.#begun;
  }

  get ended(): EndedEvent | undefined {
    return this.#ended;
  }

  /** The current cluster-wide activity. */
  get whole(): Activity | undefined {
    return this.#whole;
  }

  get rows(): readonly NodeRow[] {
    return [...this.#rows.values()];
  }

  /** Length of the longest name so far, including the label `cluster`. */
  get nameWidth(): number {
    return this.#nameWidth;
  }

  /** Returns the node's packages from before this run changed them. */
  packagesOf(node: string): readonly Package[] | undefined {
    return this.#packages.get(node);
  }

  /** The state of each node whose turn is in progress. */
  get states(): ReadonlyMap<string, StateName> {
    return new Map(this.rows.flatMap(({ name, activity }) => (activity ? [[name, activity.state] as const] : [])));
  }

  /** Returns the step that a node is in, or without a node, the cluster's. */
  activityOf(node: string | undefined): Activity | undefined {
    return node === undefined ? this.#whole : this.#rows.get(node)?.activity;
  }

  /** Applies an event. */
  follow(event: RunEvent): void {
    const names = event.event === 'started' ? event.nodes : 'node' in event ? [event.node ?? ''] : [];
    this.#run = event.run;
    this.#begun ||= event.event === 'started' || event.event === 'state';
    this.#nameWidth = Math.max(this.#nameWidth, ...names.map((name) => name.length));
    switch (event.event) {
      case 'started':
        this.#start(event);
        break;
      case 'state':
        this.#at(event, { state: event.state, since: Date.parse(event.time) });
        break;
      case 'waiting':
        this.#waiting(event);
        break;
      case 'state-done':
        if (isClusterWide(event)) this.#whole = undefined;
        break;
      case 'packages':
        if (event.when === 'before') this.#packages.set(event.node, event.packages);
        break;
      case 'node-done':
        this.#done(event);
        break;
      case 'ended':
        this.#end(event);
    }
  }

  #start(event: StartedEvent): void {
    this.#started = event;
    this.#ended = undefined;
    for (const name of event.nodes) this.#rows.set(name, this.#rows.get(name) ?? { name, status: 'to-do' });
  }

  #at(place: StatePosition, activity: Activity): void {
    if (place.node === undefined || isClusterWide(place)) this.#whole = activity;
    else this.#rows.set(place.node, { name: place.node, status: 'active', activity });
  }

  #waiting(event: Extract<RunEvent, { event: 'waiting' }>): void {
    const { node, state, time } = event;
    const before = node === undefined || isClusterWide(event) ? this.#whole : this.#rows.get(node)?.activity;
    const since = before?.state === state ? before.since : Date.parse(time);
    const reason = isClusterWide(event) && node !== undefined ? `${node}: ${event.reason}` : event.reason;
    this.#at(event, { state, since, reason });
  }

  #done({ node, seconds, already }: Extract<RunEvent, { event: 'node-done' }>): void {
    this.#rows.set(node, { name: node, status: 'done', seconds, ...(already && { already }) });
  }

  #end(event: EndedEvent): void {
    this.#ended = event;
    if (event.outcome === 'nothing-to-do') return;
    for (const [name, standing] of Object.entries(event.nodes)) {
      const row = this.#rows.get(name) ?? { name, status: 'to-do' };
      const now = standing === 'half-way' ? 'stopped' : standing;
      this.#rows.set(name, { ...row, status: now });
    }
  }
}

type StatePosition = { readonly node?: string; readonly state: StateName };

/** True for a cluster-wide state, even if it waits for one node. */
const isClusterWide = ({ node, state }: StatePosition): boolean =>
  node === undefined || clusterStates.some((name) => name === state);

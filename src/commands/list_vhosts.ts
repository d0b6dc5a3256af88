import { tagsOf } from '../api/users.ts';
import { listVhosts, type Vhost } from '../api/vhosts.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf } from '../cli/flags/input.ts';
import { reportHidden, unlistedVhostsGap } from '../cluster/visibility.ts';
import { Atom, type Term } from '../format/erlang/term.ts';
import type { Result } from '../format/result.ts';
import { handleMissingColumns, pickColumns, refuseColumns } from '../lists/rows-over-http.ts';
import { type Feature, hasFeature } from '../versions/capabilities.ts';

const columns: Readonly<Record<string, (vhost: Vhost) => Term>> = {
  name: (vhost) => vhost.name ?? '',
  description: (vhost) => vhost.description ?? '',
  tags: (vhost) => tagsOf(vhost).map((tag) => new Atom(tag)),
  tracing: (vhost) => vhost.tracing ?? false,
  cluster_state: (vhost) => mapValues(vhost.cluster_state ?? {}, (state) => new Atom(state ?? '')),
  default_queue_type: (vhost) =>
    vhost.default_queue_type === undefined || vhost.default_queue_type === 'undefined'
      ? new Atom('undefined')
      : vhost.default_queue_type,
  protected_from_deletion: (vhost) => vhost.protected_from_deletion ?? vhost.metadata?.protected_from_deletion === true,
  metadata: (vhost) => (vhost.metadata ?? {}) as Term,
};

/** The feature that each column requires. Versions without it refuse the column. */
const requiredFeatures: Readonly<Record<string, Feature>> = {
  default_queue_type: 'default_queue_type',
  protected_from_deletion: 'vhost_deletion_protection',
  metadata: 'vhost_deletion_protection',
};

export default class ListVhosts extends ListCommand<typeof ListVhosts> {
  static override readonly section = 'access_control';
  static override summary = 'Lists virtual hosts';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override wideColumns = 'name description tags tracing cluster_state';
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(columns), ['name']) };
  static override examples = ['rabbitctl list_vhosts'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing vhosts ...';
  }

  async run(): Promise<Result> {
    const { cluster, args, settings, outputFormat, note } = this.context;
    const names = [...new Set(args.columns)];
    // `metadata` is a map, and every format except JSON shows the order of its keys.
    if (outputFormat !== 'json')
      handleMissingColumns(
        names.filter((name) => name === 'metadata'),
        { settings, note },
      );
    if (names.some((name) => Object.hasOwn(requiredFeatures, name))) {
      const { rabbitmq } = await this.version();
      refuseColumns(
        names.filter((name) => requiredFeatures[name] !== undefined && !hasFeature(rabbitmq, requiredFeatures[name])),
      );
    }
    const [vhosts, gap] = await Promise.all([listVhosts(cluster.api), unlistedVhostsGap(cluster.api)]);
    reportHidden(this.context, vhosts.length, gap);
    return {
      kind: 'rows',
      columns: names,
      rows: vhosts.map((vhost) => pickColumns(columns, names).map((column) => column(vhost))),
      streamed: true,
    };
  }
}

const mapValues = <T>(
  from: Readonly<Record<string, string | null>>,
  change: (value: string | null) => T,
): Record<string, T> => Object.fromEntries(Object.entries(from).map(([key, entry]) => [key, change(entry)]));

import { type DeprecatedFeature, listDeprecatedFeatures, listUsedDeprecatedFeatures } from '../api/feature-flags.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, flag } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import { Atom, type Term } from '../format/erlang/term.ts';
import type { Result } from '../format/result.ts';
import { pickColumns, refuseColumns } from '../lists/rows-over-http.ts';
import { hasFeature } from '../versions/capabilities.ts';

const columns: Readonly<Record<string, (feature: DeprecatedFeature) => Term>> = {
  name: ({ name = '' }) => new Atom(name),
  deprecation_phase: ({ deprecation_phase: phase = '' }) => new Atom(phase),
  provided_by: ({ provided_by = '' }) => new Atom(provided_by),
  desc: ({ desc = '' }) => desc,
  doc_url: ({ doc_url = '' }) => doc_url,
  state: ({ state = '' }) => new Atom(state),
};

export default class ListDeprecatedFeatures extends ListCommand<typeof ListDeprecatedFeatures> {
  static override readonly section = 'feature_flags';
  static override summary = 'Lists deprecated features, or those that are in use';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(columns), []) };
  static override flags = { used: flag('only features in use') };
  static override examples = ['rabbitctl list_deprecated_features'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  override banner(): Banner {
    return this.flags.used ? 'Listing deprecated features in use ...' : 'Listing deprecated features ...';
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this;
    const features = await (flags.used ? listUsedDeprecatedFeatures : listDeprecatedFeatures)(cluster.api);
    if (features === undefined) throw new UsageError('listing deprecated features requires RabbitMQ 3.13 or later');
    const hasState = hasFeature((await this.version()).rabbitmq, 'state_of_deprecated_features');
    if (!hasState) refuseColumns(args.columns.filter((name) => name === 'state'));
    const defaults = ['name', 'deprecation_phase', ...(hasState ? ['state'] : [])];
    const names = args.columns.length === 0 ? defaults : [...new Set(args.columns)];
    return {
      kind: 'rows',
      columns: names,
      rows: features.map((feature) => pickColumns(columns, names).map((column) => column(feature))),
      streamed: false,
      ...(hasState ? { defaultFormatter: 'pretty_table' } : {}),
    };
  }
}

import { type FeatureFlag, listFeatureFlags } from '../api/feature-flags.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf } from '../cli/flags/input.ts';
import { Atom, type Term } from '../format/erlang/term.ts';
import type { Result } from '../format/result.ts';
import { pickColumns } from '../lists/rows-over-http.ts';

const columns: Readonly<Record<string, (flag: FeatureFlag) => Term>> = {
  name: ({ name = '' }) => new Atom(name),
  state: ({ state = '' }) => new Atom(state),
  stability: ({ stability = '' }) => new Atom(stability),
  provided_by: ({ provided_by = '' }) => new Atom(provided_by),
  desc: ({ desc = '' }) => desc,
  doc_url: ({ doc_url = '' }) => doc_url,
};

export default class ListFeatureFlags extends ListCommand<typeof ListFeatureFlags> {
  static override readonly section = 'feature_flags';
  static override summary = 'Lists feature flags and their states';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override wideColumns = 'name state stability provided_by desc';
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(columns), ['name', 'state']) };
  static override examples = ['rabbitctl list_feature_flags'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing feature flags ...';
  }

  async run(): Promise<Result> {
    return {
      kind: 'rows',
      columns: [...new Set(this.args.columns)],
      rows: (await listFeatureFlags(this.cluster.api)).map((flag) =>
        pickColumns(columns, [...new Set(this.args.columns)]).map((column) => column(flag)),
      ),
      streamed: false,
    };
  }
}

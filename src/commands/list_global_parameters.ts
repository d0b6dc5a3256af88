import { printJson } from '../api/json.js';
import { listGlobalParameters } from '../api/parameters.js';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.js';
import { formerAtoms } from '../cli/support/former-atoms.js';
import type { Result } from '../format/result.js';

export default class ListGlobalParameters extends ListCommand<typeof ListGlobalParameters> {
  static override readonly section = 'parameters';
  static override summary = 'Lists global runtime parameters';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override readonly formatter = 'table';
  static override examples = ['rabbitctl list_global_parameters'];

  override banner(): Banner {
    return 'Listing global runtime parameters ...';
  }

  async run(): Promise<Result> {
    const term = await formerAtoms(this.context);
    return {
      kind: 'rows',
      columns: ['name', 'value'],
      // HTTP returns null for an empty name.
      rows: (await listGlobalParameters(this.cluster.api)).map(({ name, value }) => [
        term(name ?? ''),
        printJson(value ?? null),
      ]),
      streamed: false,
    };
  }
}

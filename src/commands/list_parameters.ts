import { printJson } from '../api/json.ts';
import { listParameters } from '../api/parameters.ts';
import { requireOpenVhost } from '../api/vhosts.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import type { Result } from '../format/result.ts';

export default class ListParameters extends ListCommand<typeof ListParameters> {
  static override readonly section = 'parameters';
  static override summary = 'Lists the runtime parameters of a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override readonly formatter = 'table';
  static override flags = { vhost, ...allVhosts('parameters') };
  static override examples = ['rabbitctl list_parameters'];

  override banner(): Banner {
    return `Listing runtime parameters for vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, flags } = this;
    const all = await listParameters(cluster.api);
    const parameters = all.filter((parameter) => parameter.vhost === flags.vhost);
    // An empty list may also mean that the virtual host is missing or not visible to the user.
    if (parameters.length === 0) await requireOpenVhost(cluster.api, flags.vhost);
    return {
      kind: 'rows',
      columns: ['component', 'name', 'value'],
      rows: parameters.map(({ component = '', name = '', value }) => [component, name, printJson(value ?? null)]),
      streamed: false,
    };
  }
}

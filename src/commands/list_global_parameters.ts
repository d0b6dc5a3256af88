import { TagNeeded } from '../api/errors.ts';
import { printJson } from '../api/json.ts';
import { listGlobalParameters } from '../api/parameters.ts';
import { getCurrentUser } from '../api/users.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { reportHidden } from '../cluster/visibility.ts';
import type { Result } from '../format/result.ts';
import { formerAtoms } from '../lists/former-atoms.ts';
import { hasFeature } from '../versions/capabilities.ts';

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
    const { api } = this.cluster;
    const [term, parameters, gap] = await Promise.all([
      formerAtoms(this.context),
      listGlobalParameters(api),
      this.#gap(),
    ]);
    reportHidden(this.context, parameters.length, gap);
    return {
      kind: 'rows',
      columns: ['name', 'value'],
      // HTTP returns null for an empty name.
      rows: parameters.map(({ name, value }) => [term(name ?? ''), printJson(value ?? null)]),
      streamed: false,
    };
  }

  async #gap(): Promise<TagNeeded | undefined> {
    if (!hasFeature((await this.version()).rabbitmq, 'mqtt_parameters_only_for_administrators')) return undefined;
    const { name, tags } = await getCurrentUser(this.cluster.api);
    if (tags.includes('administrator')) return undefined;
    const message = `the answer may be incomplete: RabbitMQ hides mqtt_port_to_vhost_mapping and mqtt_default_vhosts from user "${name}"`;
    return new TagNeeded(message, { tag: 'administrator', username: name });
  }
}

import { printJson } from '../api/json.js';
import { listVhostLimits } from '../api/limits.js';
import { checkVhost } from '../api/vhosts.js';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.js';
import { flag, overriddenBy, vhost } from '../cli/flags/input.js';
import { allVhosts } from '../cli/flags/scripts.js';
import { okValue } from '../cli/printing/ok-value.js';
import { reportHidden, unlistedVhostsGap } from '../cluster/visibility.js';
import type { Result } from '../format/result.js';

export default class ListVhostLimits extends ListCommand<typeof ListVhostLimits> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Lists the limits of a virtual host, or of all virtual hosts with limits';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly formatter = 'table';
  static override flags = {
    vhost: overriddenBy('global', vhost),
    global: flag('all virtual hosts that have limits'),
    ...allVhosts('vhost limits'),
  };
  static override examples = ['rabbitctl list_vhost_limits'];

  override banner(): Banner {
    return this.flags.global
      ? 'Listing limits for all vhosts ...'
      : `Listing limits for vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, outputFormat, flags } = this.context;
    if (!flags.global) await checkVhost(cluster.api, flags.vhost);
    const found = await listVhostLimits(cluster.api, flags.global ? undefined : flags.vhost);
    const limited = found.filter(({ value }) => Object.keys(value ?? {}).length > 0);
    const [only] = limited;
    if (!flags.global && only !== undefined) return okValue({ cluster, outputFormat }, printJson(only.value));
    const rows = limited.map(({ vhost = '', value = {} }) => [vhost, printJson(value)]);
    const gap = flags.global ? await unlistedVhostsGap(cluster.api) : undefined;
    reportHidden(this.context, rows.length, gap);
    return { kind: 'rows', columns: ['vhost', 'limits'], rows, streamed: false };
  }
}

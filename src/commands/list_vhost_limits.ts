import { printJson } from '../api/json.ts';
import { listVhostLimits } from '../api/limits.ts';
import { checkVhost } from '../api/vhosts.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { flag, overriddenBy, vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import { okValue } from '../cli/printing/ok-value.ts';
import { reportHidden, unlistedVhostsGap } from '../cluster/visibility.ts';
import type { Result } from '../format/result.ts';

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

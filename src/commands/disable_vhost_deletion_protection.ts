import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { protectVhost } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class DisableVhostDeletionProtection extends BaseCommand<typeof DisableVhostDeletionProtection> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Removes deletion protection from a virtual host';
  static override description =
    'Clients notice nothing, but `delete_vhost` can then delete the virtual host. `enable_vhost_deletion_protection` protects it again. `list_queues -p VHOST` shows what it holds.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = { vhost: text('name of the virtual host') };
  static override examples = ['rabbitctl disable_vhost_deletion_protection shop'];

  override banner(): Banner {
    return `Removing deletion protection from virtual host "${this.args.vhost}" by updating its metadata...`;
  }

  async run(): Promise<Result> {
    const { cluster, args } = this;
    const { rabbitmq } = await this.version();
    // Otherwise the 404 of an old version would look like a missing virtual host.
    if (!hasFeature(rabbitmq, 'vhost_deletion_protection')) {
      throw new UsageError(`RabbitMQ ${rabbitmq} cannot protect virtual hosts from deletion`);
    }
    await mapNotFound(protectVhost(cluster.api, args.vhost, false), noSuchVhost(args.vhost));
    return nothing;
  }
}

import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { protectVhost } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { option, optionalFlag, text } from '../cli/flags/input.ts';
import { checkQueueType, defaultQueueType } from '../cli/flags/queues.ts';
import { changeVhost } from '../cluster/vhosts.ts';
import { NotOverHttp, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class UpdateVhostMetadata extends BaseCommand<typeof UpdateVhostMetadata> {
  static override readonly section = 'virtual_hosts';
  static override summary =
    'Changes description, tags, default queue type or protection of a virtual host; the rest is unchanged';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = { vhost: text('name of the virtual host') };
  static override flags = {
    description: option('free text', 'd'),
    tags: option('tags, separated by commas'),
    'default-queue-type': defaultQueueType,
    'protected-from-deletion': optionalFlag('refuse delete_vhost; since 4.0.6'),
  };
  static override examples = ['rabbitctl update_vhost_metadata shop --description "the web shop"'];

  override validate(): void {
    const { flags } = this;
    const type = flags['default-queue-type'];
    checkQueueType(type);
    const given = [flags.description, flags.tags, type, flags['protected-from-deletion']];
    if (given.every((one) => one === undefined)) {
      throw new UsageError('nothing to change', {
        hint: 'specify at least one of --description, --tags, --default-queue-type',
      });
    }
  }

  override banner(): Banner {
    return `Updating metadata of vhost "${this.args.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this;
    const { description, tags, 'default-queue-type': type, 'protected-from-deletion': isProtected } = flags;
    const { rabbitmq } = await this.version();
    if (!hasFeature(rabbitmq, 'vhost_metadata_over_http')) {
      throw new NotOverHttp('HTTP cannot change the metadata of a virtual host in this version');
    }
    if (type !== undefined && !hasFeature(rabbitmq, 'queue_type_of_vhost_over_http')) {
      throw new NotOverHttp('HTTP cannot change the default queue type of a virtual host in this version');
    }
    if (isProtected !== undefined && !hasFeature(rabbitmq, 'vhost_deletion_protection')) {
      throw new UsageError(`RabbitMQ ${rabbitmq} cannot protect virtual hosts from deletion`);
    }
    const change = {
      ...(description === undefined ? {} : { description }),
      ...(tags === undefined ? {} : { tags }),
      ...(type === undefined ? {} : { default_queue_type: type, defaultqueuetype: type }),
    };
    if (Object.keys(change).length > 0) {
      await mapNotFound(changeVhost(cluster, args.vhost, change), noSuchVhost(args.vhost));
    }
    if (isProtected !== undefined) {
      await mapNotFound(protectVhost(cluster.api, args.vhost, isProtected), noSuchVhost(args.vhost));
    }
    return nothing;
  }
}

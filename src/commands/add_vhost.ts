import type { ManagementApi } from '../api/management-api.ts';
import { deletePermission } from '../api/permissions.ts';
import { isFound } from '../api/refusals.ts';
import { whoAmI } from '../api/users.ts';
import { getVhost, putVhost } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import type { Context } from '../cli/declaration/context.ts';
import { option, text } from '../cli/flags/input.ts';
import { checkQueueType, defaultQueueType } from '../cli/flags/queues.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { withPartialProgress } from '../cluster/explain-errors.ts';
import { DataError, Interrupted, TimedOut, Unavailable, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { commandToType, lines } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class AddVhost extends BaseCommand<typeof AddVhost> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Creates a virtual host; does nothing if it already exists';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = { vhost: text('name of the virtual host') };
  static override flags = {
    description: option('free text', 'd'),
    tags: option('tags, separated by commas'),
    'default-queue-type': defaultQueueType,
    ...ifNotExists(),
  };
  static override examples = ['rabbitctl add_vhost shop --description "the web shop" --default-queue-type quorum'];

  override validate(): void {
    if (this.args.vhost === '') throw new DataError('the name must not be empty');
    checkQueueType(this.flags['default-queue-type']);
  }

  override banner(): Banner {
    return `Adding vhost "${this.args.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, version } = this;
    const type = flags['default-queue-type'];
    if (type !== undefined) await checkDefaultQueueType(version);
    const [exists, creator] = await Promise.all([isFound(getVhost(cluster.api, args.vhost)), whoAmI(cluster.api)]);
    if (exists) return nothing;
    const put = putVhost(cluster.api, args.vhost, {
      ...(flags.description === undefined ? {} : { description: flags.description }),
      ...(flags.tags === undefined ? {} : { tags: flags.tags }),
      ...(type === undefined ? {} : { default_queue_type: type, defaultqueuetype: type }),
    });
    const clear = commandToType('clear_permissions', [creator], { vhost: args.vhost });
    try {
      await mapVhostLimitError(put);
    } catch (cause) {
      if (!isOutcomeUnknown(cause)) throw cause;
      throw withPartialProgress(
        cause,
        lines(
          `The virtual host may have been created anyway, with full permissions for ${creator}. To revoke them: ${clear}`,
          `The virtual host may also be incomplete, and add_vhost does not complete an existing one. If nobody uses the virtual host yet, delete it before you add it again: ${commandToType('delete_vhost', [args.vhost])}`,
        ),
        {
          sameInJson: true,
        },
      );
    }
    await revokeCreatorPermissions(cluster.api, args.vhost, { creator, clear: clear });
    return nothing;
  }
}

async function checkDefaultQueueType(version: Context<unknown, unknown>['version']): Promise<void> {
  const { rabbitmq } = await version();
  if (!hasFeature(rabbitmq, 'default_queue_type'))
    throw new UsageError(`RabbitMQ ${rabbitmq} has no --default-queue-type`);
}

/** Like rabbitmqctl: exceeding the broker's vhost_max exits with 64. */
async function mapVhostLimitError(put: Promise<void>): Promise<void> {
  try {
    await put;
  } catch (error) {
    if (!(error instanceof DataError) || !/vhost limit of/.test(error.message)) throw error;
    throw new DataError(error.message, { exitCode: 64, cause: error });
  }
}

/** True if the outcome of the request is unknown. */
const isOutcomeUnknown = (error: unknown): boolean =>
  error instanceof TimedOut || error instanceof Interrupted || (error instanceof Unavailable && error.reached);

/**
 * Revokes the full permissions that HTTP, unlike rabbitmqctl, grants the creator. Repeating the command would not do
 * this, because the virtual host already exists.
 */
async function revokeCreatorPermissions(
  api: ManagementApi,
  vhost: string,
  { creator, clear }: { readonly creator: string; readonly clear: string },
): Promise<void> {
  try {
    await isFound(deletePermission(api, vhost, creator));
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : cause;
    throw withPartialProgress(cause, `${reason}\nRevoke them with: ${clear}`, {
      message: `virtual host "${vhost}" was created, but ${creator} still has full permissions there`,
    });
  }
}

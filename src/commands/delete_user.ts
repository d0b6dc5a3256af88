import { deleteUser, isProtectedUser } from '../api/users.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { NoSuchUser, NotFound, NotOverHttp } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { closingLosses } from '../losses/closing-losses.ts';
import type { Loss } from '../queues/loss.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class DeleteUser extends BaseCommand<typeof DeleteUser> {
  static override readonly section = 'user_management';
  static override summary = 'Removes a user from the internal database';
  static override description =
    "The user's connections are closed, and its permissions are deleted. To undo this, add the user again with its password, tags and permissions. `list_connections user` shows who is connected, and `list_user_permissions` what the user may do.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override mayEndLogin = true;
  static override args = { username: text('name of the user') };
  static override flags = { ...ifExists('user'), ...allowMessageLoss };
  static override examples = ['rabbitctl delete_user alice'];

  override banner(): Banner {
    return `Deleting user "${this.args.username}" ...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    return closingLosses(this.context, ({ user }) => user === this.args.username, httpError);
  }

  async run(): Promise<Result> {
    const { cluster, args } = this;
    try {
      await deleteUser(cluster.api, args.username);
    } catch (error) {
      if (isProtectedUser(error))
        throw new NotOverHttp('HTTP cannot delete users with the tag protected', { cause: error });
      if (!(error instanceof NotFound)) throw error;
      const { rabbitmq } = await this.version();
      if (hasFeature(rabbitmq, 'delete_unknown_user')) return nothing;
      throw new NoSuchUser(`User "${args.username}" does not exist`, { cause: error });
    }
    return nothing;
  }
}

import { noSuchUser } from '../api/refusals.ts';
import { changeUser, existingPasswordFields, withPassword } from '../api/users.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, words } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

/** rabbit_auth_backend_internal MAX_USER_TAGS. */
const maxTags = 32;

export default class SetUserTags extends BaseCommand<typeof SetUserTags> {
  static override readonly section = 'user_management';
  static override summary = 'Replaces the tags of a user; keeps the password';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override mayEndLogin = true;
  static override args = {
    username: text('name of the user'),
    tag: words('administrator, monitoring, policymaker, management …'),
  };
  static override examples = ['rabbitctl set_user_tags alice monitoring policymaker'];

  override banner(): Banner {
    return `Setting tags for user "${this.args.username}" to [${this.args.tag.join(', ')}] ...`;
  }

  async run(): Promise<Result> {
    const { username, tag: tags } = this.args;
    if (tags.length > maxTags && hasFeature((await this.version()).rabbitmq, 'limit_of_user_tags')) {
      const reason = `A user can have at most ${maxTags} tags (received ${tags.length})`;
      throw new UsageError(reason, { exitCode: 65 });
    }
    await changeUser(
      this.cluster.api,
      username,
      async (user) => ({ ...existingPasswordFields(await withPassword(this.cluster.api, user)), tags }),
      noSuchUser(username),
    );
    return nothing;
  }
}

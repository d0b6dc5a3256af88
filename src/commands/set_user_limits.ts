import { parseObjectArgument } from '../api/json.ts';
import { type LimitValues, putUserLimit } from '../api/limits.ts';
import { mapNotFound, noSuchUser, withRefusalExitCode } from '../api/refusals.ts';
import { getUser } from '../api/users.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { json, text } from '../cli/flags/input.ts';
import { explainUnsupportedUserLimits } from '../cluster/explain-errors.ts';
import { nothing, type Result } from '../format/result.ts';

export default class SetUserLimits extends BaseCommand<typeof SetUserLimits> {
  static override readonly section = 'user_management';
  static override summary = 'Sets limits of a user; other limits are unchanged';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = {
    username: text('name of the user'),
    definition: json('limits, as JSON: max-connections, max-channels'),
  };
  static override examples = ['rabbitctl set_user_limits alice \'{"max-connections":10}\''];

  override banner(): Banner {
    return `Setting user limits to "${this.args.definition.text}" for user "${this.args.username}" ...`;
  }

  async run(): Promise<Result> {
    const { args, version } = this;
    const { api } = this.cluster;
    const limits = parseObjectArgument(args.definition, 'limits');
    await mapNotFound(getUser(api, args.username), noSuchUser(args.username, 69));
    for (const [limit, value] of sortInvalidFirst(limits)) {
      await withRefusalExitCode(explainUnsupportedUserLimits(putUserLimit(api, args.username, limit, value), version));
    }
    return nothing;
  }
}

/** Puts possibly invalid limits first. HTTP sets one limit at a time, and a refusal should come before any change. */
function sortInvalidFirst(limits: LimitValues): readonly (readonly [string, unknown])[] {
  const isValid = (limit: string, value: unknown) =>
    ['max-connections', 'max-channels'].includes(limit) && Number.isInteger(value);
  const entries = Object.entries(limits);
  return [...entries.filter((entry) => !isValid(...entry)), ...entries.filter((entry) => isValid(...entry))];
}

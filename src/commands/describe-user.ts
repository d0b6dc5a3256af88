import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { option, text, vhost } from '../cli/flags/input.ts';
import { screenResult } from '../describe/screen.ts';
import { describeUser } from '../describe/user.ts';
import type { Resource } from '../describe/user-access.ts';
import { userText } from '../describe/user-text.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import type { userDescription } from '../output/answers/lists.ts';
import { asReport, reportResult } from '../output/report.ts';

export default class DescribeUser extends BaseCommand<typeof DescribeUser> {
  static override readonly section = 'user_management';
  static override summary = 'Shows one user: tags, limits, permissions, connections, and access to a queue or exchange';
  static override description =
    'With --queue or --exchange, it says whether configure, write and read are allowed, and which pattern decides. The object need not exist. A refusal is an answer, with exit code 0. The verdict is unknown, with exit code 69, if a backend such as LDAP may decide, or if only the broker can evaluate the pattern.';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override guide = 'docs/definitions.md';
  static override repeatable = true;
  // Per request: the connections wait for a frozen node, and what does not arrive is shown as unknown.
  static override timeout = 10;
  static override args = { username: text('name of the user') };
  static override flags = {
    vhost: {
      ...vhost,
      description: 'virtual host of --queue or --exchange',
      belongsTo: ['queue', 'exchange'],
      instead: 'Name a queue or an exchange to test, or omit -p to see all virtual hosts.',
    },
    queue: { ...option('show what the user may do with this queue'), overriddenBy: ['exchange'] },
    exchange: option('show what the user may do with this exchange; amq.default is the default exchange'),
    'routing-key': { ...option('also apply the topic permissions to this key'), belongsTo: ['exchange'] },
  };
  static override examples = [
    'rabbitctl describe-user alice',
    'rabbitctl describe-user alice -p shop --queue orders',
    'rabbitctl describe-user alice -p shop --exchange events --routing-key order.paid -o json | jq .access.write',
  ];

  override validate(): void {
    if (this.args.username === '') throw new UsageError('the name of the user is empty');
    if (this.flags.queue === '')
      throw new UsageError('--queue is empty', {
        hint: 'For a queue that the server names, RabbitMQ checks the generated name. Try --queue amq.gen-example.',
      });
  }

  async run(): Promise<Result> {
    const { cluster, args, outputFormat, colour, reportGap } = this.context;
    const user = await describeUser(cluster.api, reportGap, args.username, this.#resource());
    if (outputFormat !== 'text') return reportResult<typeof userDescription>(asReport(user));
    return screenResult(userText(user, colour.stdout));
  }

  #resource(): Resource | undefined {
    const { vhost, queue, exchange, 'routing-key': key = null } = this.flags;
    // RabbitMQ checks the default exchange under this name.
    const name = exchange === '' ? 'amq.default' : (exchange ?? queue);
    return name === undefined ? name : { vhost, kind: queue ? 'queue' : 'exchange', name, routing_key: key };
  }
}

import { listNodes } from '../api/nodes.ts';
import { addMember } from '../api/queues.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { checkMembership, membership } from '../cli/flags/queues.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { explainQuorumRefusal } from '../cluster/explain-errors.ts';
import { NotOverHttp, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class AddMember extends BaseCommand<typeof AddMember> {
  static override readonly section = 'replication';
  static override summary = 'Adds a member of a quorum queue on a node';
  static override readonly tool = 'rabbitmq-queues';
  static override needs: Needs = { via: 'http', tag: 'administrator', readsFirst: true };
  static override hasData = false;
  static override args = { queue: text('name of the quorum queue'), node: text('node to add the member on') };
  static override flags = { vhost, membership, ...ifNotExists('member') };
  static override examples = ['rabbitctl add_member -p shop orders rabbit@mq3'];

  override validate(): void {
    checkMembership(this.flags.membership);
  }

  override async banner(): Promise<Banner> {
    const member = hasFeature((await this.version()).rabbitmq, 'members_of_any_queue') ? 'member' : 'replica';
    return `Adding a ${member} for queue ${this.args.queue} on node ${this.args.node}...`;
  }

  async run(): Promise<Result> {
    const { version } = this;
    const { api } = this.cluster;
    const { queue, node } = this.args;
    const { vhost, membership } = this.flags;
    const { rabbitmq } = await version();
    if (membership !== undefined && !hasFeature(rabbitmq, 'quorum_membership'))
      throw new UsageError('--membership requires RabbitMQ 3.13 or later');
    if (
      hasFeature(rabbitmq, 'new_member_is_validated') &&
      !(await listNodes(api, ['name', 'running'])).some(({ name, running }) => name === node && running)
    ) {
      throw new UsageError(`node ${node} is not a running member of the cluster`);
    }
    if (!hasFeature(rabbitmq, 'quorum_members_over_http'))
      throw new NotOverHttp('HTTP cannot add members before 3.11.19 and 3.12.1');
    await explainQuorumRefusal(addMember(api, { vhost, queue }, node, membership), { queue, vhost, version });
    return nothing;
  }
}

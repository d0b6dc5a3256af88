import { deleteMember } from '../api/queues.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { explainQuorumRefusal } from '../cluster/explain-errors.ts';
import { DataError, NotOverHttp } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class DeleteMember extends BaseCommand<typeof DeleteMember> {
  static override readonly section = 'replication';
  static override summary = 'Removes the member of a quorum queue from a node';
  static override description =
    "The node's copy of the queue is deleted, so the queue may tolerate fewer node failures. Clients stay connected. `add_member` adds a new copy, and `quorum_status` shows the present members.";
  static override readonly tool = 'rabbitmq-queues';
  static override needs: Needs = { via: 'http', tag: 'administrator', readsFirst: true };
  static override hasData = false;
  static override risky = true;
  static override args = { queue: text('name of the quorum queue'), node: text('node to remove the member from') };
  static override flags = { vhost, ...ifExists('queue') };
  static override examples = ['rabbitctl delete_member -p shop orders rabbit@mq3'];

  override banner(): Banner {
    return `Removing a replica of queue ${this.args.queue} on node ${this.args.node}...`;
  }

  async run(): Promise<Result> {
    const { version } = this;
    const { api } = this.cluster;
    const { queue, node } = this.args;
    const { vhost } = this.flags;
    if (!hasFeature((await version()).rabbitmq, 'quorum_members_over_http'))
      throw new NotOverHttp('HTTP cannot remove members before 3.11.19 and 3.12.1');
    await explainQuorumRefusal(deleteMember(api, { vhost, queue }, node), { queue, vhost, version }).catch(
      ignoreNonMember,
    );
    return nothing;
  }
}

/**
 * Ignores the error that the HTTP API of 4.3 returns for a node outside the cluster. The node tool succeeds in every
 * version, as there is no member to remove.
 */
function ignoreNonMember(error: unknown): void {
  if (!(error instanceof DataError) || !/not a cluster member/.test(error.message)) throw error;
}

import { noSuchMember, shrinkOnNode } from '../api/queues.ts';
import { mapNotFound } from '../api/refusals.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { runWithUnknownOutcome } from '../cli/fallback/unknown-outcome.ts';
import { flag, text } from '../cli/flags/input.ts';
import { NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class Shrink extends BaseCommand<typeof Shrink> {
  static override readonly section = 'cluster_management';
  static override summary = 'Removes all quorum queue members from a node';
  static override description =
    "The node's copies are deleted, so each queue may tolerate fewer node failures. Clients stay connected. `grow` adds new copies. `remove-node plan NODE` lists the node's replicas, and the queues that need it.";
  static override readonly tool = 'rabbitmq-queues';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override risky = true;
  static override readonly formatter = 'table';
  static override args = { node: text('node to remove the members from') };
  static override flags = { 'errors-only': flag('list only failures') };
  static override examples = ['rabbitctl shrink rabbit@mq3'];

  async run(): Promise<Result> {
    return runWithUnknownOutcome('HTTP does not report the result for each queue', this.context, async () => {
      const { rabbitmq } = await this.version();
      if (!hasFeature(rabbitmq, 'quorum_members_over_http'))
        throw new NotOverHttp('HTTP cannot remove members before 3.11.19 and 3.12.1');
      await mapNotFound(shrinkOnNode(this.cluster.api, this.args.node), noSuchMember(this.args.node));
    });
  }
}

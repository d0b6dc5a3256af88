import { listPolicies } from '../api/policies.ts';
import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import type { Result } from '../format/result.ts';
import { policyRows } from '../queues/policies.ts';

export default class ListPolicies extends ListCommand<typeof ListPolicies> {
  static override readonly section = 'policies';
  static override summary = 'Lists the policies of a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly formatter = 'table';
  static override flags = { vhost, ...allVhosts('policies') };
  static override examples = ['rabbitctl list_policies'];

  override banner(): Banner {
    return `Listing policies for vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    return policyRows(
      await mapNotFound(listPolicies(this.cluster.api, this.flags.vhost), noSuchVhost(this.flags.vhost)),
    );
  }
}

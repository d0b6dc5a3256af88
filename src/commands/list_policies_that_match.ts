import type { ManagementApi } from '../api/management-api.ts';
import { listPolicies } from '../api/policies.ts';
import { getQueue, type Queue } from '../api/queues.ts';
import { noSuchVhost, unlessNotFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { naming, option, text, vhost } from '../cli/flags/input.ts';
import { invokedTool } from '../cli/process/program.ts';
import { noSuchQueue } from '../cluster/explain-errors.ts';
import { fallBackIfForbidden } from '../cluster/fallback.ts';
import { UsageError } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { policiesThatMatch, policyJson, policyTermRows } from '../queues/policies.ts';

export default class ListPoliciesThatMatch extends BaseCommand<typeof ListPoliciesThatMatch> {
  static override readonly section = 'policies';
  static override summary = 'Lists every policy that matches a queue or an exchange, highest priority first';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly partialAnswer = 'with-one-url';
  static override paged = true;
  static override repeatable = true;
  static override readonly formatter = 'pretty_table';
  static override args = { name: naming('queue', text('name of the queue or exchange')) };
  static override flags = { vhost, 'object-type': option('queue or exchange; default queue') };
  static override examples = ['rabbitctl list_policies_that_match -p shop orders'];

  override validate(): void {
    const { 'object-type': type } = this.flags;
    if (type !== undefined && !['queue', 'exchange'].includes(type)) {
      throw new UsageError(`--object-type takes queue or exchange, not "${type}"`);
    }
  }

  override banner(): Banner {
    return `Listing policies that match ${this.flags['object-type'] ?? 'queue'} '${this.args.name}' in vhost '${this.flags.vhost}' ...`;
  }

  async run(): Promise<Result> {
    const { outputFormat } = this.context;
    const { api } = this.cluster;
    const { name } = this.args;
    const { vhost, ...flags } = this.flags;
    const { rabbitmq, erlang } = await this.version();
    const isJson = outputFormat === 'json' && flags.formatter !== 'json_stream';
    const isQueue = flags['object-type'] !== 'exchange';
    const all = await unlessNotFound(listPolicies(api, vhost));
    // The node tool succeeds without the virtual host.
    if (all === undefined && invokedTool() === undefined) this.context.reportGap(noSuchVhost(vhost)());
    const queue = isQueue ? await findQueue(api, vhost, name) : undefined;
    if (isQueue && queue === undefined) {
      if (!isJson) throw noSuchQueue(name, vhost, rabbitmq);
      return value({ result: 'error', message: 'object (queue, exchange) not found', policies: [] });
    }
    const matched = { name, ...(isQueue && { queueType: queue?.type ?? '' }) };
    const policies = policiesThatMatch(all ?? [], matched, rabbitmq);
    if (isJson) return value({ result: 'ok', policies: policies.map((policy) => policyJson(policy, rabbitmq)) });
    const isTable = ['pretty_table', undefined].includes(flags.formatter);
    return policyTermRows(policies, {
      table: outputFormat === 'text' && isTable ? { otp: Number.parseInt(erlang, 10) } : undefined,
      json: outputFormat === 'json' ? rabbitmq : undefined,
    });
  }
}

async function findQueue(api: ManagementApi, vhost: string, name: string): Promise<Queue | undefined> {
  if (name === '') return undefined;
  return unlessNotFound(fallBackIfForbidden(api, getQueue(api, vhost, name)));
}

import { quorumStatus } from '../api/queues.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { explainQuorumRefusal } from '../cluster/explain-errors.ts';
import { NotOverHttp, PartlyOverHttp } from '../errors.ts';
import { Atom, type Term } from '../format/erlang/term.ts';
import type { Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class QuorumStatus extends BaseCommand<typeof QuorumStatus> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the replication status of each member of a quorum queue';
  static override readonly tool = 'rabbitmq-queues';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override repeatable = true;
  /** The broker can wait without end for a replica on a frozen node. */
  static override timeout = 60;
  static override readonly formatter = 'pretty_table';
  static override args = { queue: text('name of the quorum queue') };
  static override flags = { vhost };
  static override examples = ['rabbitctl quorum_status -p shop orders'];

  override async banner(): Promise<Banner> {
    const kind = hasFeature((await this.version()).rabbitmq, 'members_of_any_queue') ? 'queue' : 'quorum queue';
    return `Status of ${kind} ${this.args.queue} on node ${(await this.cluster.answering()).name} ...`;
  }

  async run(): Promise<Result> {
    const { cluster, settings, flags, outputFormat, version } = this.context;
    const { queue } = this.args;
    const { vhost, formatter = 'pretty_table' } = flags;
    const { rabbitmq } = await version();
    if (!hasFeature(rabbitmq, 'quorum_status_over_http'))
      throw new NotOverHttp('HTTP does not report quorum status before 3.13.7');
    if (outputFormat !== 'json' && formatter !== 'pretty_table' && !settings.apiOnly.value)
      throw new PartlyOverHttp('HTTP lacks the Erlang terms that the node tool prints');
    const members = await explainQuorumRefusal(quorumStatus(cluster.api, { vhost, queue }), { queue, vhost, version });
    // An unreachable member has different keys.
    const columns = [...new Set(members.flatMap((member) => Object.keys(member)))];
    const isComplete = members.every((member) => columns.every((column) => isScalar(member[column])));
    if (!isComplete && !settings.apiOnly.value)
      throw new PartlyOverHttp('HTTP reports this status differently from the node tool');
    return {
      kind: 'rows',
      columns,
      rows: members.map((member) => columns.map((column) => toCell(member[column]))),
      streamed: true,
    };
  }
}

type ScalarCell = string | number | bigint;

const isScalar = (value: unknown): value is ScalarCell => ['string', 'number', 'bigint'].includes(typeof value);

const toCell = (value: unknown): Term => (isScalar(value) ? value : new Atom(''));

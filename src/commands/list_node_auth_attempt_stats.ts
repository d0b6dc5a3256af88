import { listAuthAttempts } from '../api/nodes.ts';
import { mapNotFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';
import { NotOverHttp } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

const counts = ['protocol', 'auth_attempts', 'auth_attempts_failed', 'auth_attempts_succeeded'] as const;
const sources = ['remote_address', 'username'] as const;

export default class ListNodeAuthAttemptStats extends BaseCommand<typeof ListNodeAuthAttemptStats> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the counts of login attempts and failures on a node';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override readonly partialAnswer = 'with-one-url';
  static override paged = true;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override readonly formatter = 'table';
  static override flags = { 'by-source': flag('group by address and user, if the node tracks them') };
  static override examples = ['rabbitctl -n rabbit@mq1 list_node_auth_attempt_stats'];

  override banner(): Banner {
    return `Listing authentication\n attempts for node "${this.node.name}" ...`;
  }

  async run(): Promise<Result> {
    const { node, flags, outputFormat } = this.context;
    const columns = flags['by-source'] ? [...sources, ...counts] : counts;
    const attempts = await mapNotFound(
      listAuthAttempts(node.api, node.name, flags['by-source']),
      (cause) => new NotOverHttp('HTTP has no login statistics before RabbitMQ 3.8.10', { cause }),
    );
    const rows = attempts.map((attempt) => columns.map((column) => attempt[column] ?? ''));
    if (outputFormat === 'json' && flags.formatter !== 'json_stream') {
      const objects = rows.map((row) => Object.fromEntries(columns.map((column, index) => [column, row[index] ?? ''])));
      return value({ attempts: objects, node: node.name, result: 'ok' });
    }
    if (rows.length === 0) return value(`Node ${node.name} reported no authentication attempt stats`);
    return { kind: 'rows', columns, rows, streamed: false };
  }
}

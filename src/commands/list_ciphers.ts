import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';

export default class ListCiphers extends BaseCommand<typeof ListCiphers> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists ciphers that Erlang on a node supports';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool' };
  static override paged = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 list_ciphers'];

  async run(): Promise<Result> {
    throw new NotOverHttp('HTTP does not report what Erlang and OpenSSL support');
  }
}

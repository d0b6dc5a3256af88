import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, text, vhost } from '../cli/flags/input.ts';
import { NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';

export default class StreamStatus extends BaseCommand<typeof StreamStatus> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the status of each replica of a stream, or its tracked offsets';
  static override readonly tool = 'rabbitmq-streams';
  static override needs: Needs = { via: 'node-tool' };
  static override repeatable = true;
  static override readonly formatter = 'pretty_table';
  static override args = { stream: text('name of the stream') };
  static override flags = { vhost, tracking: flag('show the tracked offsets') };
  static override examples = ['rabbitctl stream_status -p shop events'];

  async run(): Promise<Result> {
    throw new NotOverHttp('HTTP does not report replica offsets');
  }
}

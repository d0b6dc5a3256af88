import { mapNotFound, withPermissionHint } from '../api/refusals.ts';
import { getStreamTracking } from '../api/streams.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { flag, text, vhost } from '../cli/flags/input.ts';
import { NotOverHttp, UsageError } from '../errors.ts';
import { Atom } from '../format/erlang/term.ts';
import type { Result, Row } from '../format/result.ts';

export default class ListStreamTracking extends ListCommand<typeof ListStreamTracking> {
  static override readonly section = 'plugin';
  static override summary = 'Lists the tracking data of a stream: consumer offsets and last publishing IDs';
  static override readonly tool = 'rabbitmq-streams';
  static override needs: Needs = { via: 'http', tag: 'management', plugin: 'rabbitmq_stream' };
  static override readonly formatter = 'pretty_table';
  static override args = { stream: text('name of the stream') };
  static override flags = {
    vhost,
    all: flag('offsets and publishing IDs (default)'),
    offset: flag('only consumer offsets'),
    writer: flag('only publishing IDs'),
  };
  static override examples = ['rabbitctl list_stream_tracking events -p shop --offset'];

  override validate(): void {
    const { all, offset, writer } = this.flags;
    if ([all, offset, writer].filter(Boolean).length > 1)
      throw new UsageError('Specify only one of --all, --offset, --writer.');
  }

  override banner(): Banner {
    return `Listing tracking information for stream ${this.args.stream} ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this;
    const { offsets, writers } = await mapNotFound(
      withPermissionHint(getStreamTracking(cluster.api, flags.vhost, args.stream), flags.vhost, [
        { right: 'read', kind: 'queue', name: args.stream },
      ]),
      (cause) => new NotOverHttp('HTTP cannot find the stream', { cause }),
    );
    const rows = [
      ...(flags.writer ? [] : rowsOf('offset', offsets)),
      ...(flags.offset ? [] : rowsOf('writer', writers)),
    ];
    return { kind: 'rows', columns: ['type', 'name', 'tracking_value'], rows, streamed: true };
  }
}

const rowsOf = (type: string, values: Readonly<Record<string, number>> = {}): readonly Row[] =>
  Object.entries(values).map(([name, value]) => [new Atom(type), name, value]);

import { mapMissingRoute } from '../api/refusals.js';
import { addSuperStream } from '../api/streams.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { integer, option, text, vhost } from '../cli/flags/input.js';
import { checkSuperStream } from '../cli/flags/queues.js';
import { ifNotExists } from '../cli/flags/scripts.js';
import { hasFeature } from '../cluster/capabilities.js';
import { fallBackIfForbidden } from '../cluster/fallback.js';
import { explainSuperStreamRefusal, superStreamArguments } from '../cluster/super-streams.js';
import { NotOverHttp } from '../errors.js';
import { Atom } from '../format/erlang/term.js';
import { type Result, value } from '../format/result.js';

export default class AddSuperStream extends BaseCommand<typeof AddSuperStream> {
  static override readonly section = 'plugin';
  static override summary = 'Creates a super stream';
  static override readonly tool = 'rabbitmq-streams';
  static override args = { name: text('super stream') };
  static override flags = {
    vhost,
    partitions: integer('number of partitions; 3 by default', undefined),
    'binding-keys': option('comma-separated keys, instead of --partitions'),
    'routing-keys': option('name of --binding-keys before 3.11'),
    'max-length-bytes': option('maximum size, such as 20gb'),
    'max-age': option('maximum age in ISO 8601, such as P1D'),
    'stream-max-segment-size-bytes': option('maximum segment size, such as 500mb'),
    'leader-locator': option('client-local or balanced'),
    'initial-cluster-size': integer('replicas of each partition', undefined),
    ...ifNotExists('superStream'),
  };
  static override examples = ['rabbitctl add_super_stream orders -p shop --partitions 5 --max-age P7D'];

  override validate(): void {
    checkSuperStream(this.flags);
  }

  override async banner(): Promise<Banner> {
    const isExperimental = hasFeature((await this.version()).rabbitmq, 'super_streams_experimental');
    return `Adding a super stream${isExperimental ? ' (experimental feature)' : ''}...`;
  }

  async run(): Promise<Result> {
    const { flags, outputFormat } = this.context;
    const { api } = this.cluster;
    const { name } = this.args;
    if (!hasFeature((await this.version()).rabbitmq, 'super_streams_over_http'))
      throw new NotOverHttp('HTTP cannot create super streams before 4.1.1');
    const keys = flags['binding-keys'] ?? flags['routing-keys'];
    const options = superStreamArguments(flags);
    // Given no key, the node tool creates a super stream without partitions. It may also accept more size formats than
    // rabbitctl.
    if (options === undefined || (keys !== undefined && !/[^\s,]/.test(keys)))
      throw new NotOverHttp('only the node tool can parse this option value');
    const parts = keys === undefined ? { partitions: flags.partitions ?? 3 } : { 'binding-keys': keys };
    const request = mapMissingRoute(
      fallBackIfForbidden(api, addSuperStream(api, flags.vhost, name, { ...parts, arguments: options })),
      (cause) => new NotOverHttp('the plugin rabbitmq_stream_management is disabled', { cause }),
    );
    await explainSuperStreamRefusal(request);
    const done = `Super stream ${name} has been created`;
    // The node tool returns a charlist, which prints unquoted as JSON and without brackets as Erlang.
    if (outputFormat === 'erlang') return value([...done].map((letter) => letter.codePointAt(0) ?? 0));
    return value(outputFormat === 'json' ? new Atom(done) : done);
  }
}

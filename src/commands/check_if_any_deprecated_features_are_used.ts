import { listUsedDeprecatedFeatures } from '../api/feature-flags.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { CheckFailed, UsageError } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';

export default class CheckIfAnyDeprecatedFeaturesAreUsed extends BaseCommand<
  typeof CheckIfAnyDeprecatedFeaturesAreUsed
> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when a deprecated feature is in use';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override examples = ['rabbitctl check_if_any_deprecated_features_are_used'];

  override banner(): Banner {
    return 'Checking if any deprecated features are used ...';
  }

  async run(): Promise<Result> {
    const { cluster, outputFormat, flags } = this.context;
    const used = await listUsedDeprecatedFeatures(cluster.api);
    if (used === undefined) throw new UsageError('listing deprecated features requires RabbitMQ 3.13 or later');
    const names = used.map(({ name = '' }) => name);
    if (names.length > 0) {
      throw new CheckFailed(flags.silent ? '' : names.join('\n'), {
        details: { deprecated_features: names, message: 'Cluster reported deprecated features in use' },
      });
    }
    if (outputFormat === 'json') return value({ result: 'ok' });
    return flags.silent ? nothing : value('Cluster reported no deprecated features in use');
  }
}

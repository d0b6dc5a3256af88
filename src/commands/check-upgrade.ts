import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { parsedOption, someOf, takes } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { plainVersion } from '../text/quantities.ts';

export default class CheckUpgrade extends BaseCommand<typeof CheckUpgrade> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Reports what an upgrade would break, over HTTP alone; exit code 69 if something blocks it';
  static override needs: Needs = { via: 'http', tag: 'administrator', readsFirst: true };
  static override guide = 'docs/upgrade.md';
  static override repeatable = true;
  static override readonly formatter = 'string';
  static override flags = {
    to: takes('VERSION', parsedOption('RabbitMQ version or series to check: 4.3.6, 4.3; required', parseTarget)),
    permitted: someOf('deprecated features that the upgraded cluster will permit', [
      'transient_nonexcl_queues',
      'queue_master_locator',
      'amqp_address_v1',
      'global_qos',
    ]),
  };
  static override examples = [
    'rabbitctl -C prod check-upgrade --to 4.3',
    'rabbitctl -C prod check-upgrade --to 4.3.6 --permitted transient_nonexcl_queues -o json',
  ];

  override validate(): void {
    if (this.flags.to === undefined)
      throw new UsageError('check-upgrade needs --to', { hint: 'Name a version or a series, such as --to 4.3.' });
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    const { checkUpgrade } = await import('../operations/check-upgrade/check-upgrade.ts');
    const { reportResult } = await import('../operations/check-upgrade/report.ts');
    const { to = '', permitted = [] } = this.flags;
    return reportResult(await checkUpgrade(this.cluster.api, to, permitted), this.context);
  }
}

function parseTarget(word: string): string {
  const version = plainVersion(word);
  if (/^[1-9]\d{0,2}(\.(0|[1-9]\d{0,2})){1,2}$/.test(version)) return version;
  throw new UsageError(`--to takes a version such as 4.3.6 or a series such as 4.3, not "${word}"`);
}

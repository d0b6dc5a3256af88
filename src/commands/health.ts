import { BaseCommand } from '../cli/base-command.js';
import { checkMonitorFlags, monitorFlags, thresholdFlags } from '../cli/flags/health.js';
import { flag, option, rabbitctlOnly } from '../cli/flags/input.js';
import { CliError } from '../errors.js';
import type { Result } from '../format/result.js';

export default class Health extends BaseCommand<typeof Health> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Reports problems across the cluster and how to fix them; exit code 0, 1 (warning) or 2 (critical)';
  static override flags = {
    nagios: rabbitctlOnly(flag('print one line in Nagios plugin format')),
    skip: rabbitctlOnly(option('checks to skip, separated by commas')),
    ...monitorFlags,
    ...thresholdFlags,
  };
  // Per request: a hanging node is reported as a finding rather than waited for.
  static override timeout = 10;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod health',
    'rabbitctl -C prod health --queue-length 10000,100000 --skip clock,quorum',
    'rabbitctl -C prod health -q',
    'rabbitctl -C prod health --nagios',
    'rabbitctl -C prod health --every 30s --queues orders,audit --min-consumers 1 --record health.ndjson',
    'rabbitctl -C prod health --every 30s --for 1h --on-change ./alert.sh',
  ];

  override validate(): void {
    checkMonitorFlags(this.flags);
  }

  override async failureOnStdout(error: unknown) {
    if (!this.flags.nagios || !(error instanceof CliError)) return undefined;
    const { unknownLine } = await import('../health/report-text.js');
    return { line: unknownLine(error.message, this.flags.cluster), exitCode: 3 };
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../health/run-health.js')).runHealth(this.context);
  }
}

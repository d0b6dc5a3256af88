import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { duration, text } from '../cli/flags/input.ts';
import { clientVersion } from '../cli/process/program.ts';
import type { Result } from '../format/result.ts';

export default class SupportBundle extends BaseCommand<typeof SupportBundle> {
  static override readonly section = 'whole_cluster';
  static override summary =
    "Writes one archive with health, doctor, and each node's status, versions, configuration and recent log, without secrets";
  static override needs: Needs = {
    via: 'cluster',
    tag: 'monitoring',
    lines: ['HTTP, SSH and sudo, where available: it lists what it could not get'],
  };
  static override guide = 'docs/troubleshooting.md';
  static override args = { file: text('a new local file, such as support.tar.gz') };
  static override flags = { since: duration('how far back the logs go, such as 30m or 1d; default 2h', 7_200_000) };
  // Per request, and short because nodes may hang.
  static override timeout = 10;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod support-bundle support.tar.gz',
    'rabbitctl -C prod support-bundle last-day.tar.gz --since 1d',
  ];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    const { version } = await clientVersion();
    return (await import('../support/support-bundle.ts')).runSupportBundle(this.context, version);
  }
}

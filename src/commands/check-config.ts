import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { rootSshTo } from '../cli/declaration/access.ts';
import type { Result } from '../format/result.ts';

export default class CheckConfig extends BaseCommand<typeof CheckConfig> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Checks that a node would boot with its configuration on disk, by starting an isolated copy';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'monitoring',
    lines: [rootSshTo('the node'), 'Linux namespaces, overlayfs and 1 GiB of available memory on its machine'],
  };
  static override onlyReads = true;
  static override guide = 'docs/restarts.md';
  static override readonly target = 'node';
  static override allNodes = true;
  static override readonly formatter = 'string';
  static override examples = ['rabbitctl -n rabbit@mq2 check-config', 'rabbitctl -C prod check-config --all-nodes'];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../runs/trial/run-trial.ts')).checkConfig(this.context);
  }
}

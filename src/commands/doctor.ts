import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { words } from '../cli/flags/input.ts';
import type { Result } from '../format/result.ts';

export default class Doctor extends BaseCommand<typeof Doctor> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Diagnoses why nodes are unreachable or cannot join: names, ports, TLS, login, SSH, service, cookie, disk, log';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'monitoring',
    lines: ['HTTP, SSH and sudo, where available: it reports which of them fail'],
  };
  static override onlyReads = true;
  static override guide = 'docs/troubleshooting.md';
  static override args = { nodes: words('nodes, such as mq3 or rabbit@mq3; defaults to all cluster nodes') };
  // Per request, and short because the command looks for hanging nodes.
  static override timeout = 10;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod doctor',
    'rabbitctl -C prod doctor mq3',
    'rabbitctl doctor rabbit@mq3 --ssh ops@10.0.0.3',
  ];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    const [{ runDoctor }, { findSymptoms }] = await Promise.all([
      import('../doctor/run-doctor.ts'),
      import('../health/run-health.ts'),
    ]);
    return runDoctor(this.context, () => findSymptoms(this.context));
  }
}

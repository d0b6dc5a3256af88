import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { composeFlags } from '../../cli/flags/generate.ts';
import { text } from '../../cli/flags/input.ts';
import type { Result } from '../../format/result.ts';

export default class GenerateCompose extends BaseCommand<typeof GenerateCompose> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Writes a Docker Compose project whose nodes form a new cluster automatically';
  static override needs: Needs = {
    via: 'cluster',
    lines: ['a new or empty local directory', 'to start the result: Docker with Compose'],
  };
  static override takesRetry = true;
  static override guide = 'docs/generate.md';
  static override args = { directory: text('new or empty directory for the project') };
  static override flags = composeFlags;
  static override examples = [
    'rabbitctl generate compose mq',
    'rabbitctl generate compose staging --nodes 5 --version 4.2 --definitions definitions.json',
  ];

  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    return (await import('../../generate/compose.ts')).runCompose(this.context);
  }
}

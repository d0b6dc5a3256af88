import { BaseCommand } from '../cli/base-command.js';
import { flag, ours, text } from '../cli/input.js';
import { UsageError } from '../errors.js';
import { type Result, value } from '../format/result.js';

export default class InstallLinks extends BaseCommand<typeof InstallLinks> {
  static override readonly section = 'help';
  static override summary =
    "Makes links by the names of RabbitMQ's own tools, which then answer from here as they do on a node";
  static override args = {
    dir: { ...text('folder for the links, on the PATH before that of the real tools, if these are there') },
  };
  static override flags = {
    force: ours(flag('also in the place of files that are no links of ours')),
    remove: ours(flag('take the links away again, and nothing else')),
  };
  static override examples = ['rabbitctl install-links ~/.local/bin', 'rabbitctl install-links --remove ~/.local/bin'];

  override withoutSettings(): boolean {
    return true;
  }

  override validate(): void {
    if (this.flags.remove && this.flags.force)
      throw new UsageError('--force is for making links; --remove takes away links of ours alone');
  }

  async run(): Promise<Result> {
    const { args, flags, note } = this.context;
    const [{ installLinks, removeLinks }, { ownProgram }] = await Promise.all([
      import('../cli/install-links.js'),
      import('../cli/own-program.js'),
    ]);
    const program = ownProgram();
    if (flags.remove) return value(await removeLinks(args.dir, program, note));
    return value(await installLinks(args.dir, program, flags.force));
  }
}

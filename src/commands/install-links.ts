import { BaseCommand } from '../cli/base-command.js';
import { flag, rabbitctlOnly, text } from '../cli/flags/input.js';
import { UsageError } from '../errors.js';
import { type Result, value } from '../format/result.js';

export default class InstallLinks extends BaseCommand<typeof InstallLinks> {
  static override readonly section = 'help';
  static override summary =
    "Creates links named after RabbitMQ's CLI tools, so that they work on this machine as on a node";
  static override args = {
    dir: { ...text('directory for the links; put it on the PATH before any installed RabbitMQ tools') },
  };
  static override flags = {
    force: rabbitctlOnly(flag('also replace files that are not links to rabbitctl')),
    remove: rabbitctlOnly(flag('remove the links, leaving other files untouched')),
  };
  static override examples = ['rabbitctl install-links ~/.local/bin', 'rabbitctl install-links --remove ~/.local/bin'];

  override withoutSettings(): boolean {
    return true;
  }

  override validate(): void {
    if (this.flags.remove && this.flags.force)
      throw new UsageError('--force cannot be combined with --remove, which only removes links to rabbitctl');
  }

  async run(): Promise<Result> {
    const { args, flags, note } = this.context;
    const [{ installLinks, removeLinks }, { programPath }] = await Promise.all([
      import('../cli/install-links.js'),
      import('../cli/process.js'),
    ]);
    const program = programPath();
    if (flags.remove) return value(await removeLinks(args.dir, program, note));
    return value(await installLinks(args.dir, program, flags.force));
  }
}

import { BaseCommand } from '../cli/base-command.js';
import { scripts, shells } from '../cli/completion/scripts.js';
import { argument } from '../cli/flags/input.js';
import { UsageError } from '../errors.js';
import { type Result, value } from '../format/result.js';

const shell = argument(
  shells.join(', '),
  (word) => {
    const found = shells.find((name) => name === word);
    if (found !== undefined) return found;
    throw new UsageError(`there is no completion for "${word}"`, { hint: `Supported shells: ${shells.join(', ')}.` });
  },
  shells,
);

export default class Completion extends BaseCommand<typeof Completion> {
  static override readonly section = 'help';
  static override summary = 'Prints the shell completion script for rabbitctl';
  static override args = { shell };
  static override examples = [
    'eval "$(rabbitctl completion bash)"',
    'rabbitctl completion zsh > ~/.zfunc/_rabbitctl',
    'rabbitctl completion fish > ~/.config/fish/conf.d/rabbitctl.fish',
  ];

  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    return value(scripts[this.args.shell].trimEnd());
  }
}

import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { globalFlags } from '../cli/flags/global.ts';
import { text } from '../cli/flags/input.ts';
import { noOutput, type Result, value } from '../format/result.ts';

export default class Autocomplete extends BaseCommand<typeof Autocomplete> {
  static override readonly section = 'help';
  static override summary = 'Lists the commands or global options that start with a prefix';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'local' };
  static override args = { prefix: text('prefix of a command or, after --, of an option') };
  static override examples = ['rabbitctl autocomplete list_us', 'rabbitctl autocomplete -- --form'];

  async run(): Promise<Result> {
    const { prefix } = this.args;
    const words = prefix.startsWith('-') ? options : this.context.commands;
    // Like rabbitmqctl: a complete name has no completions.
    const found = words.includes(prefix) ? [] : words.filter((word) => word.startsWith(prefix));
    if (this.context.outputFormat === 'text') return found.length === 0 ? noOutput : value(found.toSorted());
    return { kind: 'rows', columns: ['message'], rows: found.toSorted().map((word) => [word]), streamed: true };
  }
}

const options: readonly string[] = Object.entries(globalFlags)
  .filter(([, spec]) => !('hidden' in spec && spec.hidden))
  .map(([name]) => `--${name}`);

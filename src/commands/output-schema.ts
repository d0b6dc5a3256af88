import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { oneOf, optional, rabbitctlOnly, text } from '../cli/flags/input.ts';
import { createCommandTable } from '../cli/parsing/command-table.ts';
import { UsageError } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { nearest } from '../text/nearest.ts';

export default class OutputSchema extends BaseCommand<typeof OutputSchema> {
  static override readonly section = 'help';
  static override summary = "Prints the JSON Schema of a command's --output json";
  static override needs: Needs = { via: 'local' };
  static override guide = 'docs/reference/json.md';
  static override args = {
    command: text('name of the command'),
    subcommand: optional(text('second word of a command such as plugins list')),
  };
  static override flags = {
    part: rabbitctlOnly(oneOf('part of the output', ['answer', 'line', 'nodes', 'node-line', 'error'], 'answer')),
  };
  static override examples = [
    'rabbitctl output-schema list_queues',
    'rabbitctl output-schema rolling-upgrade --part line',
  ];

  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    const { args, flags, commands, outputFormat } = this.context;
    const name = `${args.command} ${args.subcommand ?? ''}`.trim();
    if (!commands.includes(name)) {
      const guess = nearest(name, commands);
      throw new UsageError(`there is no command "${name}"`, {
        hint: guess === undefined ? 'Name a command, such as list_queues.' : `Did you mean '${guess}'?`,
      });
    }
    const command = await createCommandTable(this.config).load(name);
    const { outputSchema } = await import('../output/catalogue.ts');
    const { describeSchema } = await import('../output/describe-schema.ts');
    const schema = describeSchema(outputSchema(command, flags.part));
    return value(outputFormat === 'json' ? schema : JSON.stringify(schema, null, 2));
  }
}

import { NodeToolCommand } from '../cli/base-command.ts';
import { requestedFormatter } from '../cli/flags/global.ts';
import { boundVhost, optional, text, words } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { readText } from '../text/text-lines.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class Eval extends NodeToolCommand<typeof Eval> {
  static override readonly section = 'operations';
  static override summary = 'Evaluates an Erlang expression on the node';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = {
    expression: optional(text('Erlang expression ending in a full stop; if omitted, read from stdin')),
    arguments: words('values for _1, _2 … in the expression'),
  };
  static override flags = { vhost: boundVhost };
  static override examples = ["rabbitctl -n rabbit@mq1 eval 'rabbit_networking:active_listeners().'"];

  override validate(): void {
    const { expression } = this.args;
    // A % may start a comment, which can end in any character.
    if (expression !== undefined && !expression.includes('%') && !/\.\s*$/.test(expression))
      throw new UsageError('syntax error: the expression must end with a full stop', { hint: `${expression.trim()}.` });
  }

  // Arguments are forwarded as arguments: an expression read from stdin gives different exit codes.
  override async run(): Promise<Result> {
    const { args, flags, stdin } = this.context;
    if (args.expression !== undefined) return this.nodeTool();
    const input = await readText(stdin(), { name: 'stdin' });
    // The other options need not be forwarded: rabbitctl applies them too.
    if (requestedFormatter(flags) === undefined) return this.nodeTool({ input, forward: [] });
    if (hasFeature((await this.version()).rabbitmq, 'stdin_beside_options')) return this.nodeTool({ input });
    throw new UsageError('the node tool cannot read an expression from stdin when a formatter is set', {
      hint: 'Pass the expression as an argument, or omit the formatter.',
    });
  }
}

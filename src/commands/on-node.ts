import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { onManyNodes } from '../cli/declaration/many-nodes.ts';
import { passThroughTool } from '../cli/fallback/node-tool.ts';
import { optionalFlag, rabbitctlOnly, verbatim } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { commandToType } from '../text/advice.ts';

const tools = [
  'rabbitmqctl',
  'rabbitmq-diagnostics',
  'rabbitmq-queues',
  'rabbitmq-streams',
  'rabbitmq-upgrade',
  'rabbitmq-plugins',
];

export default class OnNode extends BaseCommand<typeof OnNode> {
  static override readonly section = 'whole_cluster';
  static override summary = "Runs one of RabbitMQ's CLI tools on a node, or on every node";
  static override needs: Needs = { via: 'cluster', tag: 'monitoring', lines: ['SSH to the node, with sudo'] };
  static override takesOutput = false;
  static override guide = 'docs/ssh.md';
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { command: verbatim(`${tools.join(', ')}, then its arguments`, tools) };
  static override flags = {
    terminal: rabbitctlOnly(optionalFlag('give the tool a terminal; the default if rabbitctl runs in one')),
  };
  static override examples = [
    'rabbitctl on-node -n rabbit@mq2 -- rabbitmq-diagnostics observer',
    'rabbitctl -C prod on-node --all-nodes -- rabbitmqctl list_vhosts',
  ];

  override validate(): void {
    const [tool] = this.args.command;
    if (tool === undefined)
      throw new UsageError('nothing to run', {
        hint: `For example: ${commandToType('on-node', ['rabbitmqctl', 'list_vhosts'], { node: 'NODE' })}`,
      });
    if (!tools.includes(tool))
      throw new UsageError(`${tool} is not one of RabbitMQ's tools`, { hint: `Valid tools: ${tools.join(', ')}.` });
  }

  async run(): Promise<Result> {
    const { node, args, flags, onTerminal, signal } = this.context;
    const [tool = '', ...words] = args.command;
    const terminal = onManyNodes({ allNodes: true }, flags) ? false : (flags.terminal ?? onTerminal);
    return { ...passThroughTool(node, tool, ['--node', node.name, ...words], { terminal, signal }), verbatim: true };
  }
}

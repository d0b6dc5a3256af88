import { NodeToolCommand } from '../cli/base-command.ts';

export default class Certificates extends NodeToolCommand<typeof Certificates> {
  static override readonly section = 'configuration';
  static override summary = "Shows the certificates of the node's listeners";
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 certificates'];
}

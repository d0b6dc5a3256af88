import { NodeToolCommand } from '../cli/base-command.ts';

export default class Revive extends NodeToolCommand<typeof Revive> {
  static override readonly section = 'upgrade';
  static override summary = 'Takes the node out of maintenance mode';
  static override readonly tool = 'rabbitmq-upgrade';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq1 revive'];
}

import { NodeToolCommand } from '../cli/base-command.ts';

export default class ResumeListeners extends NodeToolCommand<typeof ResumeListeners> {
  static override readonly section = 'operations';
  static override summary = 'Lets clients connect to the node again';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq1 resume_listeners'];
}

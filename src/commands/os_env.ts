import { NodeToolCommand } from '../cli/base-command.ts';

export default class OsEnv extends NodeToolCommand<typeof OsEnv> {
  static override readonly section = 'configuration';
  static override summary = 'Shows the environment variables that the node was started with';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 os_env'];
}

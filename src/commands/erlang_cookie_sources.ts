import { NodeToolCommand } from '../cli/base-command.ts';

export default class ErlangCookieSources extends NodeToolCommand<typeof ErlangCookieSources> {
  static override readonly section = 'configuration';
  static override summary = 'Shows where the node tools look for the Erlang cookie';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 erlang_cookie_sources'];
}

import { NodeToolCommand } from '../cli/base-command.ts';

export default class ErlangCookieHash extends NodeToolCommand<typeof ErlangCookieHash> {
  static override readonly section = 'configuration';
  static override summary = 'Shows a hash of the Erlang cookie of the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 erlang_cookie_hash'];
}

import { NodeToolCommand } from '../cli/base-command.ts';
import { flag, option } from '../cli/flags/input.ts';
import { DataError } from '../errors.ts';

export default class CipherSuites extends NodeToolCommand<typeof CipherSuites> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the cipher suites of the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = {
    format: option('openssl, erlang or map'),
    all: flag('include suites that are disabled by default'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 cipher_suites'];

  override validate(): void {
    const { format = 'openssl' } = this.flags;
    if (!['openssl', 'erlang', 'map'].includes(format))
      throw new DataError('Bad argument: Format should be either openssl, erlang or map');
  }
}

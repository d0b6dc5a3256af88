import { NodeToolCommand } from '../cli/base-command.ts';
import { flag, option, text } from '../cli/flags/input.ts';
import { DataError } from '../errors.ts';

export default class ResolveHostname extends NodeToolCommand<typeof ResolveHostname> {
  static override readonly section = 'configuration';
  static override summary = 'Resolves a host name as the node does';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { hostname: text('host name') };
  static override flags = {
    'address-family': option('IPv4 or IPv6', 'a'),
    offline: flag('resolve in the node tool, without contacting the node'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 resolve_hostname mq1'];

  override validate(): void {
    const { 'address-family': family = 'ipv4' } = this.flags;
    if (/^ipv[46]$/i.test(family)) return;
    throw new DataError(`Bad argument: unsupported IP address family ${family}. Valid values are: ipv4, ipv6`);
  }
}

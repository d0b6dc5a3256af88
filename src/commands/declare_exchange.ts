import { parseObjectArgument } from '../api/json.ts';
import { declareExchange } from '../api/topology.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, option, rabbitctlOnly, text, vhost } from '../cli/flags/input.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { checkNewName, declareFlags } from '../cli/flags/topology.ts';
import { nothing, type Result } from '../format/result.ts';

export default class DeclareExchange extends BaseCommand<typeof DeclareExchange> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Declares an exchange; if it exists, its properties must match';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override args = { name: text('name of the exchange') };
  static override flags = {
    vhost,
    type: rabbitctlOnly({ ...option('direct, fanout, topic, headers, or a type from a plugin; direct by default') }),
    internal: rabbitctlOnly(flag('only other exchanges can publish to it')),
    ...declareFlags,
    ...ifNotExists('declared'),
  };
  static override examples = ['rabbitctl declare_exchange events -p shop --type topic'];

  override validate(): void {
    checkNewName(this.args.name);
  }

  override banner(): Banner {
    return `Declaring exchange "${this.args.name}" in vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this;
    await declareExchange(cluster.api, flags.vhost, args.name, {
      type: flags.type ?? 'direct',
      internal: flags.internal,
      durable: flags.durable,
      auto_delete: flags['auto-delete'],
      arguments: flags.arguments === undefined ? {} : parseObjectArgument(flags.arguments, 'arguments'),
    });
    return nothing;
  }
}

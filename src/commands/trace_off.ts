import { isFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { vhost } from '../cli/flags/input.ts';
import { okValue } from '../cli/printing/ok-value.ts';
import { changeVhost } from '../cluster/vhosts.ts';
import type { Result } from '../format/result.ts';

export default class TraceOff extends BaseCommand<typeof TraceOff> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Stops publishing a copy of each message of a virtual host to amq.rabbitmq.trace';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override flags = { vhost };
  static override examples = ['rabbitctl trace_off'];

  override banner(): Banner {
    return `Stopping tracing for vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, outputFormat, flags } = this.context;
    // rabbitmqctl does not check that the virtual host exists.
    await isFound(changeVhost(cluster, flags.vhost, { tracing: false }));
    return okValue({ cluster, outputFormat }, `Trace disabled for vhost ${flags.vhost}`);
  }
}

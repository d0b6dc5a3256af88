import { setTimeout as sleep } from 'node:timers/promises';
import { BaseCommand, type Needs } from '../cli/base-command.js';
import { isBooted } from '../cli/support/boot-end.js';
import { TimedOut } from '../errors.js';
import { nothing, type Result } from '../format/result.js';

export default class AwaitStartup extends BaseCommand<typeof AwaitStartup> {
  static override readonly section = 'node_management';
  static override summary = 'Waits until the RabbitMQ application has started on the node';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly retryWaitsFor = 'check_running';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 await_startup'];

  // While the management listener is closed, the node tool does the waiting.
  async run(): Promise<Result> {
    const { node, settings, signal } = this.context;
    const seconds = settings.timeout.value ?? 300;
    const start = Date.now();
    while (!(await isBooted(node))) {
      const elapsed = Date.now() - start;
      if (elapsed >= Math.max(seconds * 1000, this.flags.retry ?? 0))
        throw new TimedOut(`${node.name} has not finished booting after ${Math.round(elapsed / 1000)} s`, {
          node: node.name,
          hint: 'To wait longer, raise --timeout.',
        });
      await sleep(500, undefined, { signal });
    }
    return nothing;
  }
}

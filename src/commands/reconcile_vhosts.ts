import { NodeToolCommand } from '../cli/base-command.ts';

export default class ReconcileVhosts extends NodeToolCommand<typeof ReconcileVhosts> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Starts every virtual host on every node where it is not running';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override examples = ['rabbitctl reconcile_vhosts'];
}

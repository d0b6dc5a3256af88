import { type Needs, NodeToolCommand } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';

export default class ConsistentHashExchangeRingState extends NodeToolCommand<typeof ConsistentHashExchangeRingState> {
  static override readonly section = 'plugin';
  static override summary = 'Shows the hash ring of a consistent hash exchange';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_consistent_hash_exchange' };
  static override args = { exchange: text('exchange of type x-consistent-hash') };
  static override flags = { vhost };
  static override examples = ['rabbitctl consistent_hash_exchange_ring_state hashed-orders'];
}

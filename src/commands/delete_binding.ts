import { parseObjectArgument, printJson } from '../api/json.ts';
import { emptyIfNotFound, isFound, mapNotFound, noSuchVhost } from '../api/refusals.ts';
import {
  type Binding,
  type BindingEnds,
  bindingsBetween,
  listBindings,
  sameArguments,
  unbind,
} from '../api/topology.ts';
import { changeMatches, type Match } from '../changes/change-matches.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { rabbitctlOnly, withDefault } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import {
  bindingFlags,
  idempotently,
  pattern,
  refuseDefaultExchange,
  requireSourceAndDestination,
} from '../cli/flags/topology.ts';
import { warnIfClosed } from '../cluster/visibility.ts';
import { type DataError, NothingToRemove, UsageError } from '../errors.ts';
import { AmqpTable, type Properties } from '../format/erlang/term.ts';
import { nothing, type Result } from '../format/result.ts';

export default class DeleteBinding extends BaseCommand<typeof DeleteBinding> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Deletes a binding, or all bindings whose routing keys match a pattern';
  static override description =
    'Messages that only this binding routed are dropped from then on, or go to the alternate exchange. Queues keep the messages that they have. --dry-run lists what would be deleted, and `declare_binding` adds a binding again.';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override risky = true;
  static override readonly formatter = 'table';
  static override showsDryRun = true;
  static override flags = {
    ...bindingFlags,
    'destination-type': {
      ...withDefault(bindingFlags['destination-type'], undefined),
      description: 'queue or exchange; default queue, or both with --pattern and no --destination',
    },
    pattern: rabbitctlOnly({
      ...pattern,
      description: 'regular expression for routing keys; --source and --destination narrow the match',
    }),
    idempotently,
    ...ifExists(),
  };
  static override examples = [
    "rabbitctl delete_binding --source events --destination orders --routing-key 'order.#' --idempotently",
    "rabbitctl delete_binding --source events --pattern '^old' --dry-run",
  ];

  override validate(): void {
    const { flags } = this;
    if (flags.pattern === undefined) {
      requireSourceAndDestination(flags);
      return;
    }
    refuseDefaultExchange(flags.source);
    if (flags['routing-key'] !== undefined || flags.arguments !== undefined) {
      throw new UsageError('--pattern cannot be combined with --routing-key or --arguments');
    }
  }

  override banner(): Banner {
    const { flags } = this;
    return flags.pattern !== undefined
      ? undefined
      : `Unbinding ${flags['destination-type'] ?? 'queue'} "${flags.destination}" from exchange "${flags.source}" in vhost "${flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { flags } = this.context;
    const { api } = this.cluster;
    const { vhost, source = '', destination = '' } = flags;
    const type = flags['destination-type'] ?? (flags.destination === undefined ? undefined : 'queue');
    if (flags.pattern !== undefined) {
      const all = await mapNotFound(listBindings(api, vhost), noSuchVhost(vhost));
      const matches = all
        .filter((binding) => binding.source !== '' && flags.pattern?.test(binding.routing_key ?? ''))
        .filter((binding) => flags.source === undefined || binding.source === source)
        .filter((binding) => flags.destination === undefined || binding.destination === destination)
        .filter((binding) => type === undefined || binding.destination_type === type)
        .map((binding): Match => {
          const ends = endsOf(vhost, binding);
          const change = () => unbind(api, ends, binding.properties_key ?? '~');
          return { name: binding.routing_key ?? '', shown: describeBinding(binding), row: rowOf(binding), change };
        });
      return changeMatches(this.context, { verb: 'Delete', kind: ['binding', 'bindings'], columns }, matches);
    }
    const ends: BindingEnds = { vhost, source, destination, destination_type: type ?? 'queue' };
    const existing = await emptyIfNotFound(api, bindingsBetween(api, ends));
    const table = flags.arguments === undefined ? {} : parseObjectArgument(flags.arguments, 'arguments');
    const sameKey = existing.filter(({ routing_key }) => routing_key === (flags['routing-key'] ?? ''));
    const found = sameKey.find((binding) => sameArguments(binding.arguments ?? {}, table));
    if (found?.properties_key !== undefined) {
      if (flags['dry-run'] || (await isFound(unbind(api, ends, found.properties_key)))) return nothing;
    }
    if (!flags.idempotently) throw noSuchBindingError(flags['routing-key'] ?? '', sameKey, existing);
    if (existing.length === 0) await warnIfClosed(api, vhost, this.context.note);
    return nothing;
  }
}

const columns = ['source', 'destination', 'destination_type', 'routing_key', 'arguments'];

const rowOf = ({ source = '', destination = '', destination_type = '', routing_key = '', ...binding }: Binding) => [
  ...[source, destination, destination_type, routing_key],
  new AmqpTable((binding.arguments ?? {}) as Properties),
];

const endsOf = (vhost: string, { source = '', destination = '', destination_type }: Binding): BindingEnds => ({
  vhost,
  source,
  destination,
  destination_type: destination_type === 'exchange' ? 'exchange' : 'queue',
});

const describeBinding = ({ source, destination, destination_type, routing_key }: Binding): string =>
  `${JSON.stringify(source)} → ${destination_type} ${JSON.stringify(destination)} with key ${JSON.stringify(routing_key)}`;

/** Builds the error for a missing binding. The hint lists existing bindings that the user may have meant. */
function noSuchBindingError(key: string, sameKey: readonly Binding[], existing: readonly Binding[]): DataError {
  const routingKeys =
    existing.length === 0 ? undefined : existing.map(({ routing_key }) => JSON.stringify(routing_key));
  const hint =
    sameKey.length > 0
      ? `${sameKey.length === 1 ? 'a binding exists' : 'bindings exist'} with different arguments: ${sameKey.map((binding) => printJson(binding.arguments ?? {})).join(', ')}`
      : routingKeys &&
        `existing routing keys: ${routingKeys.slice(0, 10).join(', ')}${routingKeys.length > 10 ? ', …' : ''}`;
  return new NothingToRemove(`There is no such binding with routing key "${key}"`, hint === undefined ? {} : { hint });
}

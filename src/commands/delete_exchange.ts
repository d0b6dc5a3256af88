import { narrowedTo } from '../api/name-filter.ts';
import { isFound, mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { deleteExchange, getExchange, listExchangeNames } from '../api/topology.ts';
import { whoAmI } from '../api/users.ts';
import { changeMatches, type Match } from '../changes/change-matches.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { naming, optional, rabbitctlOnly, text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { idempotently, pattern } from '../cli/flags/topology.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { warnIfClosed } from '../cluster/visibility.ts';
import { NothingToRemove, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';

export default class DeleteExchange extends BaseCommand<typeof DeleteExchange> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Deletes an exchange with its bindings, or all exchanges that match a pattern';
  static override description =
    'Clients that still publish to it get an error that closes their channel, and messages that are dead-lettered to it can be lost. Queues keep their messages. To undo this, declare the exchange and each binding again; `list_bindings` shows them. --dry-run lists what would be deleted.';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override risky = true;
  static override readonly formatter = 'table';
  static override showsDryRun = true;
  static override args = { name: naming('exchange', optional(text('name of the exchange'))) };
  static override flags = {
    vhost,
    pattern: rabbitctlOnly({
      ...pattern,
      description: 'regular expression for exchange names; built-in exchanges never match',
    }),
    idempotently,
    ...ifExists(),
  };
  static override examples = [
    'rabbitctl delete_exchange events -p shop --idempotently',
    "rabbitctl delete_exchange --pattern '^test-' --dry-run",
    "rabbitctl delete_exchange --pattern '^test-'",
  ];

  override validate(): void {
    if ((this.args.name === undefined) === (this.flags.pattern === undefined)) {
      throw new UsageError('either a name or --pattern must be given');
    }
  }

  override banner(): Banner {
    return this.args.name === undefined
      ? undefined
      : `Deleting exchange "${this.args.name}" in vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this.context;
    if (args.name !== undefined) {
      await deleteOne(cluster, flags, args.name, this.context.note);
      return nothing;
    }
    const { api } = cluster;
    const narrowed = narrowedTo(api, 'exchanges', [flags.pattern ?? []].flat());
    const names = await mapNotFound(listExchangeNames(narrowed, flags.vhost), noSuchVhost(flags.vhost));
    const found = names.filter((name) => !/^(?:$|amq\.)/.test(name) && flags.pattern?.test(name));
    const matches = found.map(
      (name): Match => ({
        name,
        shown: JSON.stringify(name),
        row: [name],
        change: () => deleteExchange(api, flags.vhost, name),
      }),
    );
    return changeMatches(this.context, { verb: 'Delete', kind: ['exchange', 'exchanges'], columns: ['name'] }, matches);
  }
}

interface DeleteExchangeFlags {
  readonly vhost: string;
  readonly idempotently: boolean;
  readonly 'dry-run': boolean;
}

async function deleteOne(
  { api }: Cluster,
  { vhost, ...flags }: DeleteExchangeFlags,
  name: string,
  note: (line: string) => void,
): Promise<void> {
  const request = flags['dry-run'] ? getExchange(api, vhost, name) : deleteExchange(api, vhost, name);
  if (await isFound(request)) return;
  if (flags.idempotently) return warnIfClosed(api, vhost, note);
  // Rule out a wrong path prefix, for which RabbitMQ returns the same 404.
  await whoAmI(api);
  throw new NothingToRemove(`There is no exchange "${name}" in virtual host "${vhost}"`);
}

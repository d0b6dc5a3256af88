import { ApiRefused } from '../api/errors.ts';
import { mapNotFound, noSuchVhost, unlessNotFound } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { deleteVhost, listVhosts } from '../api/vhosts.ts';
import { changeMatches, Kept, type Match, requireNameOrPattern, skipped } from '../changes/change-matches.ts';
import { countQueues } from '../changes/matching-queues.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { optional, rabbitctlOnly, text } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { pattern } from '../cli/flags/topology.ts';
import { DataError, NotFound } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { nothing, type Result } from '../format/result.ts';
import { leftBehindByNode, namedMessages } from '../losses/deletion-losses.ts';
import type { Loss } from '../queues/loss.ts';
import { messagesText } from '../queues/message-counts.ts';
import { copiesLeftBehind } from '../queues/missing-replicas.ts';

export default class DeleteVhost extends BaseCommand<typeof DeleteVhost> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Deletes a virtual host with everything in it, or all that match a pattern';
  static override description =
    'All its clients are disconnected, and its messages cannot be brought back. On a terminal, the command shows the queues that have messages and asks; --dry-run only shows them. `export_definitions` saves the definitions. A virtual host is not deleted while a node with one of its queues is away.';
  static override readonly tool = 'rabbitmqctl';
  static override takesPattern = true;
  static override needs: Needs = { via: 'http', tag: 'administrator', readsFirst: true };
  static override hasData = false;
  static override risky = true;
  static override args = { vhost: optional(text('name of the virtual host')) };
  static override flags = {
    pattern: rabbitctlOnly({
      ...pattern,
      description: 'regular expression for names of virtual hosts; / never matches',
    }),
    ...ifExists('vhost'),
    ...allowMessageLoss,
  };
  static override examples = ['rabbitctl delete_vhost shop', "rabbitctl delete_vhost --pattern '^test-' --dry-run"];

  override validate(): void {
    requireNameOrPattern('vhost', this.args.vhost, this.flags.pattern);
  }

  override banner(): Banner {
    return this.args.vhost === undefined ? undefined : `Deleting vhost "${this.args.vhost}" ...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { vhost } = this.args;
    if (vhost === undefined) return [];
    if (httpError !== undefined) return leftBehindByNode(this.context, { vhost }, httpError);
    return (await unlessNotFound(copiesLeftBehind(this.cluster.api, [vhost]))) ?? [];
  }

  override async namedLosses(httpError?: unknown): Promise<readonly Loss[]> {
    const [{ vhost }, { flags }] = [this.args, this];
    if (vhost === undefined) return [];
    const losses = await namedMessages(this.context, { vhost }, httpError);
    if (losses === undefined && flags['dry-run'] && !flags['if-exists']) throw noSuchVhost(vhost)(new NotFound(vhost));
    return losses ?? [];
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, outputFormat } = this.context;
    if (flags.pattern !== undefined) return this.#deleteMatching(flags.pattern);
    const { vhost = '' } = args;
    try {
      await mapNotFound(deleteVhost(cluster.api, vhost), noSuchVhost(vhost));
    } catch (error) {
      // rabbitmqctl reports this as a data error.
      if (!isProtection(error)) throw error;
      const { message } = error;
      throw new DataError(message, {
        exitCode: outputFormat === 'json' ? 69 : 65,
        details: { reason: message },
        cause: error,
      });
    }
    return nothing;
  }

  async #deleteMatching(selector: RegExp): Promise<Result> {
    const { cluster, note } = this.context;
    const names = new Set<string>();
    for (const { name = '/', metadata, protected_from_deletion } of await listVhosts(cluster.api)) {
      if (name === '/' || !selector.test(name)) continue;
      if (protected_from_deletion || asRecord(metadata).protected_from_deletion)
        note(skipped(JSON.stringify(name), isProtected));
      else names.add(name);
    }
    // One question to a node counts the queues of several virtual hosts.
    const [vhost] = names.size === 1 ? names : [];
    const request = { vhost, only: ({ vhost = '' }) => names.has(vhost) };
    const queues = names.size === 0 ? [] : ((await unlessNotFound(countQueues(this.context, request))) ?? []);
    const matches = [...names].map((name): Match => {
      const counts = queues.filter(({ vhost }) => vhost === name).map(({ messages }) => messages);
      const messages = counts.every((count) => count !== undefined) ? counts.reduce((a, b) => a + b, 0) : undefined;
      const change = () =>
        deleteVhost(cluster.api, name).catch((error: unknown) => {
          throw isProtection(error) ? new Kept(isProtected) : error;
        });
      const detail = `${counted(counts.length, 'queue')}, ${messagesText(messages)}`;
      return { name, shown: JSON.stringify(name), detail, row: [name, counts.length, messages ?? null], change };
    });
    await this.context.acceptSideEffects(() =>
      copiesLeftBehind(
        cluster.api,
        matches.map(({ name }) => name),
      ),
    );
    return changeMatches(
      this.context,
      { verb: 'Delete', kind: ['virtual host', 'virtual hosts'], columns: ['name', 'queues', 'messages'], atOnce: 1 },
      matches,
    );
  }
}

const isProtection = (error: unknown): error is ApiRefused => error instanceof ApiRefused && error.status === 412;
const isProtected = 'it is protected from deletion';

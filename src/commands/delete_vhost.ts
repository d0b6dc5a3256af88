import { ApiRefused } from '../api/errors.js';
import { listNodes } from '../api/nodes.js';
import { mapNotFound, noSuchVhost } from '../api/refusals.js';
import { asRecord } from '../api/shapes.js';
import { deleteVhost, listVhosts } from '../api/vhosts.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { optional, rabbitctlOnly, text } from '../cli/flags/input.js';
import { ifExists } from '../cli/flags/scripts.js';
import { pattern } from '../cli/flags/topology.js';
import { changeMatches, Kept, type Match, requireNameOrPattern, skipped } from '../cli/support/change-matches.js';
import { countQueues } from '../cli/support/matching-queues.js';
import { CheckFailed, CliError, DataError, Interrupted } from '../errors.js';
import { counted } from '../format/prose.js';
import { nothing, type Result } from '../format/result.js';
import { messagesText } from '../queues/message-counts.js';
import { commandToType } from '../text/advice.js';

export default class DeleteVhost extends BaseCommand<typeof DeleteVhost> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Deletes a virtual host with everything in it, or all that match a pattern';
  static override description =
    'All its clients are disconnected, and its messages cannot be brought back. `list_queues -p VHOST` shows what it holds, and `export_definitions` saves its definitions. --pattern with --dry-run lists the matches.';
  static override readonly tool = 'rabbitmqctl';
  static override takesPattern = true;
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = { vhost: optional(text('name of the virtual host')) };
  static override flags = {
    pattern: rabbitctlOnly({
      ...pattern,
      description: 'regular expression for names of virtual hosts; / never matches',
    }),
    ...ifExists('vhost'),
  };
  static override examples = ['rabbitctl delete_vhost shop', "rabbitctl delete_vhost --pattern '^test-' --dry-run"];

  override validate(): void {
    requireNameOrPattern('vhost', this.args.vhost, this.flags.pattern);
  }

  override banner(): Banner {
    return this.args.vhost === undefined ? undefined : `Deleting vhost "${this.args.vhost}" ...`;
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
    await this.#warnOfDownMembers(() => this.#downMembers());
    return nothing;
  }

  async #deleteMatching(selector: RegExp): Promise<Result> {
    const { cluster, note } = this.context;
    const names = new Set<string | undefined>();
    for (const { name = '/', metadata, protected_from_deletion } of await listVhosts(cluster.api)) {
      if (name === '/' || !selector.test(name)) continue;
      if (protected_from_deletion || asRecord(metadata).protected_from_deletion)
        note(skipped(JSON.stringify(name), isProtected));
      else names.add(name);
    }
    const queues = names.size === 0 ? [] : await countQueues(this.context, { only: ({ vhost }) => names.has(vhost) });
    let hasDeleted = false;
    const matches = [...names].map((name = ''): Match => {
      const counts = queues.filter(({ vhost }) => vhost === name).map(({ messages }) => messages);
      const messages = counts.every((count) => count !== undefined) ? counts.reduce((a, b) => a + b, 0) : undefined;
      const change = async () => {
        await deleteVhost(cluster.api, name).catch((error: unknown) => {
          throw isProtection(error) ? new Kept(isProtected) : error;
        });
        hasDeleted = true;
      };
      const detail = `${counted(counts.length, 'queue')}, ${messagesText(messages)}`;
      return { shown: JSON.stringify(name), detail, row: [name, counts.length, messages ?? null], change };
    });
    const result = await changeMatches(
      this.context,
      { verb: 'Delete', kind: ['virtual host', 'virtual hosts'], columns: ['name', 'queues', 'messages'], atOnce: 1 },
      matches,
    );
    if (hasDeleted) await this.#warnOfDownMembers(() => this.#downMembers());
    return result;
  }

  async #downMembers(): Promise<readonly string[]> {
    const nodes = await listNodes(this.cluster.api, ['name', 'running']);
    return nodes.flatMap(({ name = '', running }) => (running ? [] : [name]));
  }

  override fallback(): Result {
    const tool = this.nodeTool();
    return {
      ...tool,
      start: async (sink) => {
        const code = await tool.start(sink);
        if (code === 0) await this.#warnOfDownMembers(() => this.#downMembersByTool());
        return code;
      },
    };
  }

  async #downMembersByTool(): Promise<readonly string[]> {
    const chunks: Uint8Array[] = [];
    const tool = this.nodeTool({ command: 'cluster_status', forward: ['--formatter', 'json'] });
    await tool.start((stream, chunk) => void (stream === 'stdout' && chunks.push(chunk)));
    const status = Buffer.concat(chunks).toString();
    const names = (kind: string): readonly string[] =>
      new RegExp(`"${kind}_nodes":\\[(.*?)\\]`).exec(status)?.[1]?.match(/[^",]+/g) ?? [];
    const running = names('running');
    if (running.length === 0) throw new CheckFailed('the node tool did not list the members');
    return [...names('disk'), ...names('ram')].filter((name) => !running.includes(name));
  }

  /** The deletion has succeeded, so a failed lookup is only a warning. */
  async #warnOfDownMembers(find: () => Promise<readonly string[]>): Promise<void> {
    const { args, note } = this.context;
    const subject = args.vhost === undefined ? 'one of these virtual hosts' : `virtual host "${args.vhost}"`;
    try {
      const down = await find();
      if (down.length === 0) return;
      note(
        `Warning: ${down.join(', ')} ${down.length === 1 ? 'is' : 'are'} down. Queues and messages there may return if ${subject} is added again.`,
      );
      note(
        `  After adding it again, look for them: ${commandToType('list_queues', [], { vhost: args.vhost ?? 'VHOST' })}`,
      );
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      note(`Warning: the virtual host is deleted, but the check for members that are down failed: ${error.message}`);
    }
  }
}

const isProtection = (error: unknown): error is ApiRefused => error instanceof ApiRefused && error.status === 412;
const isProtected = 'it is protected from deletion';

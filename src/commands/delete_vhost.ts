import { commandToType } from '../advice.js';
import { ApiRefused } from '../api/errors.js';
import { listNodes } from '../api/nodes.js';
import { mapNotFound, noSuchVhost } from '../api/refusals.js';
import { deleteVhost } from '../api/vhosts.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { text } from '../cli/flags/input.js';
import { ifExists } from '../cli/flags/scripts.js';
import { CheckFailed, CliError, DataError, Interrupted } from '../errors.js';
import { nothing, type Result } from '../format/result.js';

export default class DeleteVhost extends BaseCommand<typeof DeleteVhost> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Deletes a virtual host with everything in it';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = { vhost: text('name of the virtual host') };
  static override flags = ifExists('vhost');
  static override examples = ['rabbitctl delete_vhost shop'];

  override banner(): Banner {
    return `Deleting vhost "${this.args.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, outputFormat } = this.context;
    try {
      await mapNotFound(deleteVhost(cluster.api, args.vhost), noSuchVhost(args.vhost));
    } catch (error) {
      // 412 means protected from deletion, which rabbitmqctl reports as a data error.
      if (!(error instanceof ApiRefused) || error.status !== 412) throw error;
      const { message } = error;
      throw new DataError(message, {
        exitCode: outputFormat === 'json' ? 69 : 65,
        details: { reason: message },
        cause: error,
      });
    }
    await this.#warnOfDownMembers(async () =>
      (await listNodes(cluster.api, ['name', 'running'])).flatMap(({ name = '', running }) => (running ? [] : [name])),
    );
    return nothing;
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
    try {
      const down = await find();
      if (down.length === 0) return;
      note(
        `Warning: ${down.join(', ')} ${down.length === 1 ? 'is' : 'are'} down. Queues and messages there may return if virtual host "${args.vhost}" is added again.`,
      );
      note(`  After adding it again, look for them: ${commandToType('list_queues', [], { vhost: args.vhost })}`);
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      note(`Warning: the virtual host is deleted, but the check for members that are down failed: ${error.message}`);
    }
  }
}

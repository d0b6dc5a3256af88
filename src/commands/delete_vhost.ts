import { ApiRefused } from '../api/errors.js';
import { mapNotFound, noSuchVhost } from '../api/refusals.js';
import { deleteVhost } from '../api/vhosts.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { text } from '../cli/flags/input.js';
import { ifExists } from '../cli/flags/scripts.js';
import { DataError } from '../errors.js';
import { nothing, type Result } from '../format/result.js';

export default class DeleteVhost extends BaseCommand<typeof DeleteVhost> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Deletes a virtual host with everything in it';
  static override readonly tool = 'rabbitmqctl';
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
    return nothing;
  }
}

import { LoginRefused } from '../api/errors.ts';
import { listShovels } from '../api/links.ts';
import { deleteParameter } from '../api/parameters.ts';
import { isFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { fallBackIfPluginDisabled } from '../cluster/fallback.ts';
import { CheckFailed, NotOverHttp, NotPermitted } from '../errors.ts';
import { noOutput, nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class DeleteShovel extends BaseCommand<typeof DeleteShovel> {
  static override readonly section = 'plugin';
  static override summary = 'Deletes a dynamic shovel';
  static override description =
    "The shovel's messages stop flowing, and wait in its source queue. To undo this, declare the shovel again; `list_parameters` shows its settings, and `shovel_status` its state.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker', plugin: 'rabbitmq_shovel' };
  static override hasData = false;
  static override risky = true;
  static override args = { name: text('name of the shovel') };
  static override flags = {
    vhost,
    force: flag('delete it even if it is protected; since 3.13.3'),
    ...ifExists('shovel'),
  };
  static override examples = ['rabbitctl delete_shovel orders'];

  override banner(): Banner {
    return `Deleting shovel ${this.args.name} in vhost ${this.flags.vhost}`;
  }

  async run(): Promise<Result> {
    const { cluster, flags, outputFormat } = this.context;
    const { name } = this.args;
    if (flags.force) throw new NotOverHttp('HTTP cannot delete a protected shovel');
    const shovels = await fallBackIfPluginDisabled(
      'rabbitmq_shovel_management',
      unlessForbidden(listShovels(cluster.api)),
    );
    const wasRunning = shovels?.some((shovel) => shovel.name === name && shovel.vhost === flags.vhost);
    const wasDefined = await isFound(deleteParameter(cluster.api, { component: 'shovel', vhost: flags.vhost, name }));
    const needsNoStatus = async () =>
      flags['if-exists'] || hasFeature((await this.version()).rabbitmq, 'deletes_shovel_without_status');
    if ((wasRunning ?? wasDefined) || (wasDefined && (await needsNoStatus())))
      return outputFormat === 'json' ? noOutput : nothing;
    const node = await cluster.answering();
    // Like rabbitmqctl before 4.3.7: a shovel that was not running is reported as not found, although it has been deleted.
    throw new CheckFailed(
      `Shovel with the given name was not found on the target node '${node.name}' and/or virtual host '${flags.vhost}'.`,
      {
        node: node.name,
        hint: wasDefined
          ? 'The shovel was not running; its definition has been deleted.'
          : 'The shovel was not defined.',
      },
    );
  }
}

/** Returns undefined if listing is forbidden: a policymaker may delete a shovel but not see its status. */
async function unlessForbidden<T>(list: Promise<T>): Promise<T | undefined> {
  try {
    return await list;
  } catch (error) {
    if (!(error instanceof NotPermitted) || error instanceof LoginRefused) throw error;
    return undefined;
  }
}

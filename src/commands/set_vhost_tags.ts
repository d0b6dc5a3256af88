import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, words } from '../cli/flags/input.ts';
import { changeVhost } from '../cluster/vhosts.ts';
import { NotOverHttp } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class SetVhostTags extends BaseCommand<typeof SetVhostTags> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Replaces the tags of a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = { vhost: text('name of the virtual host'), tag: words('tags') };
  static override examples = ['rabbitctl set_vhost_tags shop production eu-west'];

  override banner(): Banner {
    return `Setting tags for virtual host "${this.args.vhost}" to [${this.args.tag.join(', ')}] ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, outputFormat } = this.context;
    if (!hasFeature((await this.version()).rabbitmq, 'vhost_metadata_over_http')) {
      throw new NotOverHttp('HTTP cannot change the tags of a virtual host in this version');
    }
    const tags = args.tag.length === 0 ? '' : args.tag;
    await mapNotFound(
      changeVhost(cluster, args.vhost, { tags }),
      noSuchVhost(args.vhost, outputFormat === 'json' ? 69 : 65),
    );
    return nothing;
  }
}

import { type FederationLink, listFederationLinks } from '../api/links.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { flag } from '../cli/flags/input.js';
import { mapsAreSorted, mapsAsRows } from '../cli/rows-over-http.js';
import { federationLinkFields, formatFederationLinks } from '../cluster/columns/shovels-and-federation.js';
import { fallBackIfPluginDisabled } from '../cluster/fallback.js';
import { type Result, value } from '../format/result.js';

export default class FederationStatus extends BaseCommand<typeof FederationStatus> {
  static override readonly section = 'plugin';
  static override summary = 'Shows the federation links of the node';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override repeatable = true;
  static override readonly formatter = 'table';
  static override flags = { 'only-down': flag('only links that are not running or starting') };
  static override examples = ['rabbitctl -n rabbit@mq1 federation_status'];

  override banner(): Banner {
    return `Listing federation links ${this.flags['only-down'] ? 'which are down ' : ''}on node ${this.node.name}...`;
  }

  async run(): Promise<Result> {
    const { node, flags, outputFormat, version } = this.context;
    const links = await fallBackIfPluginDisabled('rabbitmq_federation_management', listFederationLinks(node.api));
    const wanted = links.filter((link) => link.node === node.name && (!flags['only-down'] || isDown(link)));
    // rabbitmqctl uses the Erlang formatter by default here.
    if (outputFormat === 'text' && flags.formatter === undefined) {
      const { erlang } = await version();
      if (wanted.length === 0 || mapsAreSorted(erlang)) return value(formatFederationLinks(wanted, erlang));
    }
    return mapsAsRows(wanted.map(federationLinkFields), this.context);
  }
}

const isDown = ({ status = '' }: FederationLink): boolean => !['running', 'starting'].includes(status);

import { type FederationLink, formatLastChanged, listFederationLinks } from '../api/links.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';
import { fallBackIfPluginDisabled } from '../cluster/fallback.ts';
import { hiddenVhostsGap, reportHidden } from '../cluster/visibility.ts';
import { NotOverHttp } from '../errors.ts';
import { parseErlang } from '../format/erlang/parse.ts';
import { printErlang } from '../format/erlang/print.ts';
import { Atom, Dictionary, type Properties, type Term } from '../format/erlang/term.ts';
import { type Result, value } from '../format/result.ts';
import { mapsAreSorted, mapsAsRows } from '../lists/rows-over-http.ts';

export default class FederationStatus extends BaseCommand<typeof FederationStatus> {
  static override readonly section = 'plugin';
  static override summary = 'Shows the federation links of the node';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring', plugin: 'rabbitmq_federation' };
  static override readonly partialAnswer = 'with-one-url';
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
    const { node, flags } = this.context;
    const links = await fallBackIfPluginDisabled('rabbitmq_federation_management', listFederationLinks(node.api));
    const wanted = links.filter((link) => link.node === node.name && (!flags['only-down'] || isDown(link)));
    const result = await this.#formatted(wanted);
    reportHidden(this.context, wanted.length, await hiddenVhostsGap(node.api));
    return result;
  }

  async #formatted(wanted: readonly FederationLink[]): Promise<Result> {
    const { flags, outputFormat, version } = this.context;
    // rabbitmqctl uses the Erlang formatter by default here.
    if (outputFormat === 'text' && flags.formatter === undefined) {
      const { erlang } = await version();
      if (wanted.length === 0 || mapsAreSorted(erlang)) return value(formatFederationLinks(wanted, erlang));
    }
    return mapsAsRows(wanted.map(federationLinkFields), this.context);
  }
}

const isDown = ({ status = '' }: FederationLink): boolean => !['running', 'starting'].includes(status);

/** Returns a link's fields as federation_status prints them. Queue links include the consumer tag. */
function federationLinkFields(link: FederationLink): Properties {
  const fieldNames = link.consumer_tag === undefined ? linkKeys : [...linkKeys, 'consumer_tag'];
  return Object.fromEntries(fieldNames.toSorted().map((key) => [key, linkField(link, key)]));
}

/**
 * Prints links in rabbitmqctl's default format, for Erlang versions with sorted maps. Throws NotOverHttp if a link's
 * error is not a valid term.
 */
const formatFederationLinks = (links: readonly FederationLink[], erlang: string): string =>
  printErlang(links.map(linkTerm), { otp: Number.parseInt(erlang, 10) });

function linkTerm(link: FederationLink): Term {
  const entries = Object.keys(federationLinkFields(link)).map((key) => {
    const value = linkField(link, key);
    return [
      new Atom(key),
      ['status', 'type'].includes(key) ? new Atom(value) : key === 'error' ? parseErrorTerm(value) : value,
    ];
  });
  return new Dictionary(entries as [Term, Term][]);
}

/** HTTP returns the error as a printed Erlang term. */
function parseErrorTerm(text: string): Term {
  if (text === '') return text;
  try {
    return parseErlang(text);
  } catch (cause) {
    throw new NotOverHttp('HTTP does not report the link’s error as an Erlang term', { cause });
  }
}

const linkField = (link: FederationLink, key: string): string =>
  key === 'last_changed' ? formatLastChanged(String(link.timestamp ?? '')) : String(link[key] ?? '');

const linkKeys = [
  ...['id', 'status', 'type', 'vhost', 'upstream', 'uri', 'exchange', 'upstream_exchange', 'queue', 'upstream_queue'],
  ...['local_connection', 'last_changed', 'error'],
];

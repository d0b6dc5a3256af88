import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { oneOf, option, optionalFlag, rabbitctlOnly, vhost } from '../../cli/flags/input.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { DataError } from '../../errors.ts';
import { type Result, rawText } from '../../format/result.ts';
import { clusterServices } from '../../generate/cluster-services.ts';
import { describeDownNodes, formatEndpoint } from '../../generate/file-text.ts';
import type { clientUris } from '../../output/answers/reports.ts';
import { asReport, reportResult } from '../../output/report.ts';

export default class GenerateClientUris extends BaseCommand<typeof GenerateClientUris> {
  static override readonly section = 'whole_cluster';
  static override summary = "Prints the AMQP addresses of all nodes, for a client's settings";
  static override needs: Needs = { via: 'cluster', tag: 'monitoring', lines: [httpTo('the nodes', 'monitoring')] };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/generate.md';
  static override flags = {
    vhost,
    user: rabbitctlOnly(option('user name in the URIs; they never have a password')),
    tls: rabbitctlOnly(optionalFlag('use the TLS listeners; by default only if there are no plain ones')),
    format: rabbitctlOnly(
      oneOf('one URI per line, all on one line, or only HOST:PORT', ['lines', 'comma', 'addresses'], 'lines'),
    ),
  };
  static override examples = [
    'rabbitctl -C prod generate client-uris -p shop',
    'rabbitctl -C prod generate client-uris --format addresses',
  ];

  async run(): Promise<Result> {
    return runClientUris(this.context);
  }
}

interface ClientUrisContext {
  readonly cluster: Cluster;
  readonly flags: {
    readonly vhost: string;
    readonly user: string | undefined;
    readonly tls: boolean | undefined;
    readonly format: 'lines' | 'comma' | 'addresses';
  };
  readonly outputFormat: string;
  note(line: string): void;
}

/** Prints one AMQP URI for each node. Throws DataError if no node has the listener, and like `clusterServices`. */
async function runClientUris({ cluster, flags, outputFormat, note }: ClientUrisContext): Promise<Result> {
  const { services, members } = await clusterServices(cluster);
  const schemes = flags.tls === undefined ? ['amqp', 'amqps'] : [flags.tls ? 'amqps' : 'amqp'];
  const [service] = schemes.flatMap((scheme) => services.filter(({ name }) => name === scheme));
  if (service === undefined)
    throw new DataError(`no node of ${cluster.name} listens for ${schemes.join(' or ')}`, {
      hint: `Listeners on loopback or on a Unix socket do not count. Available protocols: ${services.map(({ name }) => name).join(', ') || 'none'}.`,
    });
  const { protocol, servers, leftOut } = service;
  for (const line of describeDownNodes([service], 'now')) note(line);
  const closed = members.filter((member) => !leftOut.includes(member) && !servers.some(({ node }) => node === member));
  if (closed.length > 0) note(`Omitted, because they do not listen for ${protocol} now: ${closed.join(', ')}`);
  const login = flags.user === undefined ? '' : `${percentEncoded(flags.user)}@`;
  const addresses = servers.map(formatEndpoint);
  // The zone of an IPv6 address starts with a percent sign.
  const uris = addresses.map(
    (address) => `${protocol}://${login}${address.replace('%', '%25')}/${percentEncoded(flags.vhost)}`,
  );
  if (outputFormat !== 'text') return reportResult<typeof clientUris>(asReport({ uris, addresses }));
  const texts = { lines: uris.join('\n'), comma: uris.join(','), addresses: addresses.join(',') };
  return rawText(`${texts[flags.format]}\n`);
}

/** Also encodes the characters that would end a quoted string in a client's settings. */
const percentEncoded = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);

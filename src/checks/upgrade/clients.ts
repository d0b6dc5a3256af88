import { type Connection, connectionItems } from '../../api/connections.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { asRecord } from '../../api/shapes.ts';
import { visible } from '../../format/visible.ts';
import { compareVersions, type Feature, gainsFeature, hasFeature } from '../../versions/capabilities.ts';
import type { Setting } from '../../versions/config-settings.ts';
import type { Severity } from './findings.ts';

interface ClientChange {
  readonly comesWith: Feature;
  readonly affects: (connection: Connection) => boolean;
  /** The setting that keeps the old behaviour. */
  readonly unlessSet?: RegExp;
  readonly problem: string;
  readonly advice: string;
  /** A blocker if the affected clients cannot connect. */
  readonly level: Severity;
}

/**
 * `settings` are those of each node's next boot. A change that they all prevent is left out, and one that unknown
 * settings may prevent is only a warning.
 */
export const clientChangesBetween = (
  from: string,
  to: string,
  settings: readonly (readonly Setting[] | undefined)[] = [undefined],
): readonly ClientChange[] =>
  clientChanges
    .filter(({ comesWith }) => gainsFeature(from, to, comesWith))
    .flatMap((change) => {
      const { unlessSet: key } = change;
      if (key === undefined || settings.some((own) => own && !own.some(({ name }) => key.test(name)))) return change;
      return settings.includes(undefined) ? { ...change, level: 'warning' } : [];
    });

const lowerChannelMax = {
  comesWith: 'channel_max_of_256',
  unlessSet: /^((rabbit\.)?channel_max|max_channels_per_connection)$/,
  advice:
    'unless rabbitmq.conf sets channel_max, add channel_max = 2047 on every node, or let these clients use fewer channels',
} as const;

export const clientChanges: readonly ClientChange[] = [
  {
    comesWith: 'minimum_frame_of_8192',
    affects: hasSmallFrames,
    level: 'blocker',
    problem: 'clients with a frame_max below 8192, the default of amqplib before 0.10.7, cannot connect any more',
    advice: 'upgrade them or raise their frame_max (release notes 4.1.0)',
  },
  {
    comesWith: 'amqp10_transient_by_default',
    affects: speaksAmqp10,
    level: 'warning',
    problem: 'AMQP 1.0 messages without a header section are not durable any more',
    advice: 'make sure that publishers set durable (release notes 4.2.0)',
  },
  {
    ...lowerChannelMax,
    affects: (connection) => channelsUnderDefault(connection) > 256,
    level: 'blocker',
    problem:
      'connections have more than 256 channels, which is the new default of channel_max, so they cannot open them all again',
  },
  {
    ...lowerChannelMax,
    affects: (connection) => channelsUnderDefault(connection) >= 200 && channelsUnderDefault(connection) <= 256,
    level: 'warning',
    problem: 'connections have 200 to 256 channels, and the new default of channel_max allows only 256',
  },
];

/** A negotiated limit above the old default, or none, proves that the node sets channel_max. */
function channelsUnderDefault({ protocol = '', channels, channel_max: limit }: Connection): number {
  return protocol.startsWith('AMQP 0') && limit !== 0 && !(Number(limit) > 2047) ? Number(channels ?? 0) : 0;
}

function speaksAmqp10({ protocol = '' }: Connection): boolean {
  return /AMQP 1[-.]0/.test(protocol);
}

export const oldAddressesText = 'RabbitMQ 3 has only the old AMQP 1.0 addresses, such as /queue/NAME';

/** Names the clients that certainly use amqp_address_v1. From 4.0 on, only the logs show its use. Throws API errors. */
export async function oldAddressClients(
  api: ManagementApi,
  version: string,
  vhost?: string,
): Promise<readonly string[]> {
  if (hasFeature(version, 'native_amqp10')) return [];
  const { groups } = await findAffectedClients(api, [{ affects: speaksAmqp10 }], vhost);
  return groups.flatMap(({ names }) => [...names]);
}

/** An old amqplib keeps working if the application has raised its frame_max. */
function hasSmallFrames({ protocol = '', frame_max: size, client_properties: properties }: Connection): boolean {
  if (!protocol.startsWith('AMQP 0')) return false;
  if (typeof size === 'number') return size > 0 && size < 8192;
  const { product, version } = asRecord(properties);
  return product === 'amqplib' && compareVersions(String(version), '0.10.7') < 0;
}

const columns = ['name', 'user', 'peer_host', 'protocol', 'frame_max', 'channels', 'channel_max', 'client_properties'];

/** Returns each change with the names of its clients, and counts the connections without details. Throws API errors. */
export async function findAffectedClients<Change extends Pick<ClientChange, 'affects'>>(
  api: ManagementApi,
  changes: readonly Change[],
  vhost?: string,
) {
  const groups = changes.map((change) => ({ ...change, names: new Set<string>() }));
  let undescribed = 0;
  for await (const connections of connectionItems(api, vhost === undefined ? columns : [...columns, 'vhost'])) {
    for (const connection of connections) {
      if (vhost !== undefined && connection.vhost !== vhost) continue;
      if (connection.protocol === undefined) undescribed++;
      for (const { affects, names } of groups) if (affects(connection)) names.add(clientName(connection));
    }
  }
  return { groups, undescribed };
}

function clientName({ name, user, peer_host: host, client_properties: properties }: Connection): string {
  const { product, version } = asRecord(properties);
  const library = [product, version].filter((part) => typeof part === 'string').join(' ');
  return visible(`${user} from ${host ?? name}${library && ` (${library.slice(0, 60)})`}`);
}

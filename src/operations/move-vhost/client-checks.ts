// Judges whether the clients of the source will work on the target, and whether it has clients of its own.

import { findAmqp10Use } from '../../amqp/amqp10.ts';
import type { ClientConnection } from '../../api/connections.ts';
import { listClientConnections, listConnections } from '../../api/connections.ts';
import { getListeners, hasStatisticsDisabled, isTcp, type Listener } from '../../api/overview.ts';
import { statisticsOff } from '../../checks/facts/missing-data.ts';
import { notChecked, type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import { changedDefinitions } from '../../checks/topology/changed-definitions.ts';
import {
  clientChangesBetween,
  findAffectedClients,
  oldAddressClients,
  oldAddressesText,
} from '../../checks/upgrade/clients.ts';
import { becomesDenied } from '../../checks/upgrade/deprecations.ts';
import { permitsAll } from '../../queues/rules/entrance.ts';
import { connectionText } from '../../runs/vhosts/connections.ts';
import { about, finding } from '../../runs/vhosts/findings.ts';
import { commandInCluster } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { type Judged, levelOfMove, liftedBy } from './definition-checks.ts';
import type { MoveSurvey } from './move-checks.ts';
import { isSessionQueue } from './mqtt-sessions.ts';

export async function clientVerdicts(survey: MoveSurvey): Promise<readonly Verdict[]> {
  const { options, ours, theirs } = survey;
  const { vhost, from, to } = options;
  const [refused, changed, amqp10, connections] = await Promise.all([
    refusedClients(survey),
    changedDefinitions(ours.cluster.api, survey.source.version, survey.target.version),
    findAmqp10Use(ours.cluster, [vhost]),
    listClientConnections(theirs.cluster.api),
  ]);
  const found: RunFinding[] = [
    ...refused,
    ...changed.flatMap(({ problem, members }) =>
      about(
        'warning',
        members.filter((one) => one.vhost === vhost && one.kind !== 'parameters'),
        `on ${to}, ${problem}`,
      ),
    ),
    ...(amqp10?.isKnown
      ? [{ level: levelOfMove(options), problem: amqp10.text, override: 'message-loss' } as const]
      : []),
  ];
  const present = about(
    levelOfMove(options),
    connections.filter((one) => one.vhost === vhost).map((one) => ({ name: connectionText(one) })),
    `the move disconnects these clients of ${to}, and they cannot connect to ${vhost} until it ends`,
    `If they belong to a rehearsal, stop them, or they get the real messages of ${from}. If they belong to another application, it has the same downtime as the one that moves, and loses its exclusive and auto-delete queues.`,
  );
  return [
    ...toVerdicts('clients', found, 'the target accepts the connected clients'),
    ...toVerdicts(
      'target-clients',
      [...liftedBy('target-clients', present), ...lockedOutForGood(survey)],
      'the target has no clients yet',
    ),
  ];
}

/** A rehearsal and a move of the last messages leave the target open, but may change permissions there. */
export function disconnectedByPermissions(
  { options: { vhost, to, definitionsOnly }, target, comparison, login }: Judged,
  connections: readonly ClientConnection[],
): readonly Verdict[] {
  if (!hasFeature(target.version, 'permission_changes_disconnect')) return [];
  const copied = [
    ...comparison.missing.permissions,
    ...comparison.settings.changes.filter(({ kind, value }) => kind === 'topic-permission' && value !== undefined),
  ];
  const widened = target.permissions.filter((row) => row.user === login && !permitsAll(row));
  const users = new Set([...widened, ...(definitionsOnly ? copied : [])].map(({ user }) => user));
  const found = about(
    'blocker',
    connections
      .filter((one) => one.vhost === vhost && users.has(one.user))
      .map((one) => ({ name: connectionText(one) })),
    `this run changes the permissions of their users, so RabbitMQ ${target.version} disconnects these clients of ${to}`,
    'They can connect again at once, but lose their exclusive and auto-delete queues.',
  );
  return toVerdicts('target-clients', liftedBy('target-clients', found), '');
}

/** The way back takes the whole virtual host, also what the first move had not brought. */
export const lockedOutForGood = ({ options, target }: Judged): readonly RunFinding[] =>
  liftedBy(
    'target-clients',
    finding(
      target.peerServed === true,
      levelOfMove(options),
      `${options.from} had clients, queues or users of its own in ${options.vhost} before it got those of ${options.to}. Going back takes their messages to ${options.to} too, disconnects their applications, and leaves ${options.from} closed for them`,
      `Switch these applications to ${options.to} too, or give them another virtual host first. To see who is connected: ${commandInCluster(options.from, 'list_connections', ['user', 'vhost', 'peer_host'])}`,
    ),
  );

async function refusedClients({ options, ours, theirs, source, target }: MoveSurvey): Promise<readonly RunFinding[]> {
  const { vhost, from, to } = options;
  const { api } = ours.cluster;
  if (await hasStatisticsDisabled(api)) return [notChecked(`${statisticsOff}, so ${from} describes no client`)];
  const hop = { from: source.version, to: target.version };
  const [{ groups }, oldAddresses, connections, listeners, offered] = await Promise.all([
    findAffectedClients(api, clientChangesBetween(hop.from, hop.to), vhost),
    becomesDenied('amqp_address_v1', hop) ? oldAddressClients(api, hop.from, vhost) : [],
    listConnections(api, ['name', 'vhost', 'user', 'port', 'protocol']),
    getListeners(api),
    getListeners(theirs.cluster.api),
  ]);
  const named = (names: Iterable<string>) => [...names].map((name) => ({ name }));
  const lacking = listeners.filter((own) => offered.length > 0 && !offered.some((one) => kindOf(one) === kindOf(own)));
  const usersOf = (kind: string) =>
    connections
      .filter((one) => one.vhost === vhost && lacking.some((own) => kindOf(own) === kind && own.port === one.port))
      .map(({ user }) => String(user));
  const speaking = (protocol: RegExp) =>
    named(
      connections
        .filter((one) => one.vhost === vhost && protocol.test(one.protocol ?? ''))
        .map(({ user }) => String(user)),
    );
  const check = commandInCluster(from, 'check-upgrade', [], { to: hop.to });
  return [
    ...liftedBy(
      'message-loss',
      about(
        levelOfMove(options),
        hasFeature(source.version, 'connection_limit_of_streams') ? [] : speaking(/^stream/i),
        `in RabbitMQ ${source.version} the limit max-connections does not apply to the stream protocol, so these users could go on using ${from}`,
        'Stop their applications before the move.',
      ),
    ),
    ...about(
      'warning',
      speaking(/MQTT/),
      'the retained messages of MQTT are not moved, and these users connect over MQTT',
    ),
    ...liftedBy('refused-clients', [
      ...groups.flatMap(({ level, problem, advice, names }) =>
        about(level === 'blocker' ? levelOfMove(options) : level, named(names), `on ${to}, ${problem}`, advice),
      ),
      ...about(levelOfMove(options), named(oldAddresses), `${oldAddressesText}, which ${hop.to} denies by default`),
      ...about(
        levelOfMove(options),
        offered.length === 0 || offered.some(({ protocol }) => protocol?.includes('mqtt'))
          ? []
          : source.queues.filter(({ name, definition }) => isSessionQueue(name) && !definition.exclusive),
        `${to} has no listener for MQTT, which the clients of these persistent sessions need`,
        'Enable the plugin rabbitmq_mqtt there.',
      ),
      ...[...new Set(lacking.map(kindOf))].flatMap((kind) =>
        about(
          levelOfMove(options),
          named(usersOf(kind)),
          `${to} has no listener for ${kind}, over which these users connect`,
          'Enable its plugin or its port there.',
        ),
      ),
    ]),
    ...(becomesDenied('global_qos', hop)
      ? [notChecked(`whether clients use a global prefetch, which ${hop.to} denies by default. To look: ${check}`)]
      : []),
  ];
}

/** A socket does not replace a port, nor a port a socket. */
const kindOf = (listener: Listener): string => `${listener.protocol}${isTcp(listener) ? '' : ' on a Unix socket'}`;

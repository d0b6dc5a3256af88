import { compareVersions, hasFeature, isAtLeast, seriesOf } from './capabilities.ts';

/**
 * Flags that each series newly requires. Source: the `required` stability in each series' tags (rabbit_core_ff.erl and
 * the plugins' equivalents). The 4.0 flags also apply to upgrades from 3.13 to 4.1 or 4.2.
 */
export const requiredFrom: Readonly<Record<string, readonly string[]>> = {
  '3.11': [
    'quorum_queue',
    'implicit_default_bindings',
    'virtual_host_metadata',
    'maintenance_mode_status',
    'user_limits',
  ],
  '3.12': [
    ...['classic_mirrored_queue_version', 'classic_queue_type_delivery_support', 'direct_exchange_routing_v2'],
    ...['feature_flags_v2', 'listener_records_in_ets', 'stream_queue', 'stream_single_active_consumer'],
    ...['tracking_records_in_ets', 'drop_unroutable_metric', 'empty_basic_get_metric'],
  ],
  '4.0': [
    ...['message_containers', 'restart_streams', 'stream_filtering', 'stream_sac_coordinator_unblock_group'],
    ...['stream_update_config_command', 'delete_ra_cluster_mqtt_node', 'mqtt_v5', 'rabbit_mqtt_qos0_queue'],
  ],
  '4.3': [
    ...['rabbitmq_4.0.0', 'rabbitmq_4.1.0', 'rabbitmq_4.2.0', 'khepri_db', 'quorum_queue_non_voters'],
    ...['message_containers_deaths_v2', 'rabbit_exchange_type_local_random', 'detailed_queues_endpoint'],
  ],
};

/**
 * Returns the flags that must be enabled before an upgrade, including those of skipped series. For a target newer than
 * the table, returns the known flags.
 */
export function flagsRequiredBefore(from: string, to: string): readonly string[] {
  return Object.entries(requiredFrom)
    .filter(([series]) => compareVersions(seriesOf(from), series) < 0 && compareVersions(series, seriesOf(to)) <= 0)
    .flatMap(([, flags]) => flags);
}

interface Denial {
  readonly since: string;
  /** No setting permits the feature any more. */
  readonly gone?: true;
  /** The first of Debian's packages with a patch that keeps the feature permitted. Source: its changelog. */
  readonly debianPermitsSince?: string;
  readonly source: string;
}

/** The first version in which each deprecated feature is denied by default or removed. */
export const deniedSince: Readonly<Record<string, Denial>> = {
  classic_queue_mirroring: { since: '4.0.0', gone: true, source: 'release notes 4.0.1' },
  transient_nonexcl_queues: { since: '4.3.0', debianPermitsSince: '4.3.0-3', source: 'release notes 4.3.0' },
  global_qos: { since: '4.3.0', source: 'release notes 4.3.0' },
  queue_master_locator: { since: '4.3.0', source: 'release notes 4.3.0' },
  amqp_address_v1: { since: '4.3.0', source: 'release notes 4.3.0' },
  amqp_filter_set_bug: { since: '4.3.0', source: 'release notes 4.3.0' },
  ram_node_type: { since: '4.3.0', gone: true, source: 'release notes 4.3.0' },
};

/** Whether a version denies a deprecated feature by default, or has removed it. */
export const isDenied = (name: string, version: string): boolean =>
  deniedSince[name] !== undefined && isAtLeast(version, deniedSince[name].since);

/**
 * Returns the features of `deniedSince` that a version has but never lists as used, because they lack the callback
 * `is_feature_used`. Source: the attributes rabbit_deprecated_feature in v3.13.7 to v4.4.2.
 */
export function unreportedFeatures(version: string): readonly string[] {
  if (!hasFeature(version, 'deprecated_features')) return ['classic_queue_mirroring', ...unreportedFeatures('3.13.0')];
  if (compareVersions(version, '4.0.0') < 0) return ['transient_nonexcl_queues', 'global_qos', 'ram_node_type'];
  const ram = hasFeature(version, 'ram_nodes') ? ['ram_node_type'] : [];
  return ['global_qos', 'queue_master_locator', 'amqp_address_v1', 'amqp_filter_set_bug', ...ram];
}

/** Returns the features that end a boot if they are denied while in use. Removed features are not checked. */
export function featuresCheckedAtBoot(version: string): readonly string[] {
  if (isAtLeast(version, '4.0.4')) return ['transient_nonexcl_queues'];
  return hasFeature(version, 'deprecated_features') && hasFeature(version, 'mirrored_queues')
    ? ['classic_queue_mirroring']
    : [];
}

/** Inclusive; `27` means every 27.x. */
export interface ErlangRange {
  readonly from: string;
  readonly to: string;
}

/**
 * First and last RabbitMQ version, then the supported Erlang range. Later patches of a series use its last row. Source:
 * RabbitMQ's guide which-erlang.
 */
export const erlangRows: readonly (readonly [string, string, string, string])[] = [
  ['3.8.0', '3.8.3', '21.3', '22'],
  ['3.8.4', '3.8.8', '21.3', '23'],
  ['3.8.9', '3.8.15', '22.3', '23'],
  ['3.8.16', '3.8.28', '23.2', '24.2'],
  ['3.8.29', '3.8.35', '23.2', '24.3'],
  ['3.9.0', '3.9.14', '23.2', '24.2'],
  ['3.9.15', '3.9.21', '23.3', '24.3'],
  ['3.9.22', '3.9.27', '24.2', '24.3'],
  ['3.9.28', '3.9.29', '24.3.4.2', '25.2'],
  ['3.10.0', '3.10.4', '23.2', '24.3'],
  ['3.10.5', '3.10.7', '23.2', '25.2'],
  ['3.10.8', '3.10.13', '24.2', '25.2'],
  ['3.10.14', '3.10.18', '24.3', '25.2'],
  ['3.10.19', '3.10.25', '24.3.4.8', '25.3'],
  ['3.11.0', '3.11.99', '25.0', '25.3'],
  ['3.12.0', '3.12.4', '25.0', '26.0'],
  ['3.12.5', '3.12.9', '25.0', '26.1'],
  ['3.12.10', '3.12.99', '25.0', '26.2'],
  ['3.13.0', '3.13.99', '26.0', '26.2'],
  ['4.0.1', '4.0.3', '26.2', '26.2'],
  ['4.0.4', '4.0.99', '26.2', '27'],
  ['4.1.0', '4.1.99', '26.2', '27'],
  ['4.2.0', '4.2.8', '26.2', '27'],
  ['4.2.9', '4.2.99', '27', '27'],
  ['4.3.0', '4.3.2', '26.2', '27'],
  ['4.3.3', '4.3.5', '27', '27'],
  ['4.3.6', '4.3.6', '27', '28'],
  ['4.3.7', '4.3.99', '27', '29'],
  ['4.4.0', '4.4.99', '27', '29'],
];

/**
 * From each RabbitMQ version on, the Erlang below which the broker refuses to start. Source: OTP_MINIMUM in
 * rabbit_prelaunch_erlang_compat.erl of every release tag.
 */
export const erlangMinimums: readonly (readonly [string, string])[] = [
  ['3.8.4', '21.3'],
  ['3.8.13', '22.3'],
  ['3.8.16', '23.2'],
  ['3.9.23', '24.2'],
  ['3.10.0', '23.2'],
  ['3.10.8', '24.2'],
  ['3.11.0', '25.0'],
  ['3.13.0', '26.0'],
  ['4.2.9', '27.0'],
  ['4.3.0', '26.0'],
  ['4.3.3', '27.0'],
];

/** Returns the Erlang that a RabbitMQ version needs in order to start, if `erlang` is older. */
export function unmetErlangMinimum(rabbitmq: string, erlang: string): string | undefined {
  const minimum = erlangMinimums.findLast(([since]) => isAtLeast(rabbitmq, since))?.[1];
  // A node may report only the major version.
  return minimum !== undefined && compareNumbers(erlang, prefix(minimum, erlang)) < 0 ? minimum : undefined;
}

/** The Erlang versions that a RabbitMQ version supports; undefined when the table does not know it. */
export function erlangRange(rabbitmq: string): ErlangRange | undefined {
  const row = erlangRows.find(([first, last]) => isAtLeast(rabbitmq, first) && compareVersions(rabbitmq, last) <= 0);
  return row && { from: row[2], to: row[3] };
}

/** Erlang guarantees that nodes work together only if their major releases are at most this far apart. */
export const erlangReach = 2;

export const majorOf = (erlang: string | undefined): number => Number.parseInt(erlang ?? '', 10);

/** The guide lists Erlang 29 from 4.3.7 on. Debian ships it with 4.3.6, for which server#17500 added its support. */
export const isDebianPair = (rabbitmq: string, erlang: string): boolean =>
  compareVersions(rabbitmq, '4.3.6') === 0 && majorOf(erlang) === 29;

/** Undefined when the table does not know that RabbitMQ version, and for the pair that only Debian supports. */
export function isErlangSupported(rabbitmq: string, erlang: string): boolean | undefined {
  const range = erlangRange(rabbitmq);
  if (range === undefined || isDebianPair(rabbitmq, erlang)) return undefined;
  return compareNumbers(erlang, range.from) >= 0 && compareNumbers(prefix(erlang, range.to), range.to) <= 0;
}

/** Truncates a version to as many components as the limit has, so 26.2.5 is within 26.2. */
const prefix = (version: string, limit: string): string =>
  version.split('.').slice(0, limit.split('.').length).join('.');

/** Erlang's versions have up to five numbers. */
function compareNumbers(one: string, other: string): number {
  const [left, right] = [one, other].map((version) =>
    version.split(/[.-]/).map((part) => Number.parseInt(part, 10) || 0),
  );
  for (let index = 0; index < Math.max(left?.length ?? 0, right?.length ?? 0); index++) {
    const difference = (left?.[index] ?? 0) - (right?.[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

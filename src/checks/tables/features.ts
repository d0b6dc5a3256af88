import { compareVersions } from '../../cluster/capabilities.js';
import { seriesOf } from './upgrade-path.js';

/**
 * Flags that each series newly requires. Source: the `required` stability in each series' tags (rabbit_core_ff.erl and
 * the plugins' equivalents). The 4.0 flags also apply to upgrades from 3.13 to 4.1 or 4.2.
 */
const requiredFrom: Readonly<Record<string, readonly string[]>> = {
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

/**
 * Returns the features of `deniedSince` that a version has but never lists as used, because they lack the callback
 * `is_feature_used`. Source: the attributes rabbit_deprecated_feature in v3.13.7 to v4.3.5.
 */
export function unreportedFeatures(version: string): readonly string[] {
  if (compareVersions(version, '3.13.0') < 0) return ['classic_queue_mirroring', ...unreportedFeatures('3.13.0')];
  if (compareVersions(version, '4.0.0') < 0) return ['transient_nonexcl_queues', 'global_qos', 'ram_node_type'];
  const ram = compareVersions(version, '4.3.0') < 0 ? ['ram_node_type'] : [];
  return ['global_qos', 'queue_master_locator', 'amqp_address_v1', 'amqp_filter_set_bug', ...ram];
}

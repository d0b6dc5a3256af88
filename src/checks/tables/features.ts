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

/** The first version in which each deprecated feature is denied by default or removed. */
export const deniedSince: Readonly<
  Record<string, { readonly since: string; readonly gone?: true; readonly source: string }>
> = {
  classic_queue_mirroring: { since: '4.0.0', gone: true, source: 'release notes 4.0.1' },
  transient_nonexcl_queues: { since: '4.3.0', source: 'release notes 4.3.0' },
  global_qos: { since: '4.3.0', source: 'release notes 4.3.0' },
  queue_master_locator: { since: '4.3.0', source: 'release notes 4.3.0' },
  amqp_address_v1: { since: '4.3.0', source: 'release notes 4.3.0' },
  amqp_filter_set_bug: { since: '4.3.0', source: 'release notes 4.3.0' },
  ram_node_type: { since: '4.3.0', gone: true, source: 'release notes 4.3.0' },
};

import { Defect, UsageError } from '../errors.js';
import { listAnswers } from './answers/lists.js';
import { nodeAnswers } from './answers/nodes.js';
import { operationAnswers, runReport } from './answers/operations.js';
import { queueAnswers } from './answers/queues.js';
import { reportAnswers } from './answers/reports.js';
import {
  type Answer,
  type Answers,
  type CommandInput,
  done,
  each,
  integer,
  nullable,
  object,
  table,
  text,
  type Variants,
} from './shapes/shape.js';
import type { DataObject } from './shapes/terms.js';

/** Changes and checks: they succeed or fail, and have no data. */
const withoutData = `
  activate_free_disk_space_monitoring activate_stream_consumer add_member add_replica add_signing_key add_super_stream
  add_uaa_key add_user add_vhost authenticate_user await_online_nodes await_online_quorum_plus_one
  await_online_synchronized_mirror await_startup cancel_sync_queue change_cluster_node_type change_password
  check_alarms check_certificate_expiration check_for_quorum_queues_without_an_elected_leader
  check_if_any_deprecated_features_are_used check_if_cluster_has_classic_queue_mirroring_policy
  check_if_metadata_store_is_initialized check_if_metadata_store_is_initialized_with_data
  check_if_new_quorum_queue_replicas_have_finished_initial_sync check_if_node_is_mirror_sync_critical
  check_if_node_is_quorum_critical check_local_alarms check_port_connectivity check_port_listener
  check_protocol_listener check_running check_virtual_hosts clear_auth_backend_cache clear_global_parameter
  clear_operator_policy clear_parameter clear_password clear_permissions clear_policy clear_topic_permissions
  clear_user_limits clear_vhost_limits close_all_connections close_all_user_connections close_connection
  deactivate_free_disk_space_monitoring declare_binding declare_exchange declare_queue decommission_mqtt_node
  declare_shovel declare_upstream delete_member delete_replica delete_shovel delete_super_stream delete_user delete_vhost
  disable_auth_attempt_source_tracking disable_vhost_deletion_protection drain enable_auth_attempt_source_tracking
  enable_feature_flag enable_vhost_deletion_protection force_boot force_gc force_reset force_standalone_khepri_boot
  forget_cluster_node has_reached_target_cluster_size hipe_compile install-links join_cluster node_health_check ping
  plugins:is_enabled publish_message purge_queue queues:transfer_leadership reclaim_quorum_memory reconcile_vhosts
  refresh_trust_store remove_classic_queue_mirroring_from_policies rename_cluster_node reset
  reset_node_auth_attempt_metrics reset_offset reset_stats_db restart_federation_link restart_shovel restart_stream
  restart_vhost resume_listeners revive rotate_logs set_channel_interceptor_priorities set_cluster_name
  set_disk_free_limit set_global_parameter set_log_level set_operator_policy set_parameter set_permissions
  set_permissions_globally set_policy set_stream_retention_policy set_topic_permissions set_user_limits set_user_tags
  set_vhost_limits set_vhost_tags set_vm_memory_high_watermark shutdown start_app stop stop_app
  streams:transfer_leadership suspend_listeners sync_queue trace_off trace_on update_cluster_nodes
  update_vhost_metadata wait`;

/** These commands connect the user to another program, whose output rabbitctl does not know. */
export const withoutOutput: readonly string[] = ['observer', 'remote_shell', 'on-node'];

/** The answer of every other command, by its oclif id: `plugins:list`. */
export const answers: Answers = {
  ...each(done, withoutData),
  ...listAnswers,
  ...queueAnswers,
  ...nodeAnswers,
  ...reportAnswers,
  ...operationAnswers,
};

/** The columns of `--output wide` if the user names none. HTTP has them in every version. */
export const wideColumns: Readonly<Record<string, string>> = {
  list_queues:
    'name type state durable messages messages_ready messages_unacknowledged consumers memory policy arguments',
  list_exchanges: 'name type durable auto_delete internal policy arguments',
  list_connections: 'user vhost peer_host peer_port state protocol ssl channels recv_oct send_oct',
  list_channels: 'name user vhost consumer_count prefetch_count messages_unacknowledged messages_unconfirmed confirm',
  list_vhosts: 'name description tags tracing cluster_state',
  list_feature_flags: 'name state stability provided_by desc',
};

/** Returns the answer to one command line. Throws UsageError if the command has no --output. */
export function answerOf(command: string, input: CommandInput): Answer {
  const { variants, select } = lookUp(command);
  const answer = variants[select(input)];
  if (answer === undefined) throw new Defect(`${command} has no output shape for ${select(input)}`);
  return answer;
}

export const hasNoData = (command: string): boolean => answers[command.replace(' ', ':')] === done;

export const variantsOf = (command: string): Variants['variants'] => lookUp(command).variants;

function lookUp(command: string): Variants {
  if (withoutOutput.includes(command))
    throw new UsageError(`${command} prints the output of a node tool unchanged, and has no --output`, {
      hint: 'Omit --output. Most node tools accept --formatter json after the name of their command.',
    });
  const found = answers[command.replace(' ', ':')];
  if (found === undefined) throw new Defect(`${command} has no output shape`);
  return 'variants' in found ? found : { variants: { default: found }, select: () => 'default' };
}

export type SchemaPart = 'answer' | 'line' | 'nodes' | 'node-line' | 'error';

/** Returns the JSON Schema of one part of a command's output. Throws UsageError if the command has no --output. */
export function outputSchema(command: string, part: SchemaPart): DataObject {
  const variants = Object.entries(variantsOf(command)).map(([title, answer]) => ({ title, ...parts[part](answer) }));
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    ...(variants.length === 1 || part === 'error' ? variants[0] : { anyOf: variants }),
    title: `${command}: ${part}`,
  };
}

const error = object({ ...each(text, 'result node message hint stack'), code: integer, details: table });

const parts: Readonly<Record<SchemaPart, (answer: Answer) => DataObject>> = {
  answer: wholeAnswer,
  line: ({ shape }) => shape.schema,
  nodes: (answer) => ({
    type: 'array',
    items: nodeEntry(answer.kind === 'stream' ? answer.shape.schema : wholeAnswer(answer)),
  }),
  'node-line': ({ shape }) => nodeEntry(shape.schema),
  error: () => error.schema,
};

function wholeAnswer({ kind, shape }: Answer): DataObject {
  if (kind === 'run') return runReport.schema;
  return kind === 'object' ? shape.schema : { type: 'array', items: shape.schema };
}

const nodeEntry = (schema: DataObject): DataObject => ({
  type: 'object',
  properties: { node: text.schema, data: nullable({ schema }), error: nullable(error) },
  required: ['node', 'data', 'error'],
  additionalProperties: false,
});

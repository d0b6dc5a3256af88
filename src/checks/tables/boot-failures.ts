/**
 * Log patterns that explain a boot failure, most informative first. Sources: facts/rolling-upgrade-procedure.md §2.2,
 * §2.5; RabbitMQ's docs on upgrades.
 */
const bootFailures: readonly (readonly [RegExp, string])[] = [
  [
    /incompatible_feature_flags|Feature flags: .*unsupported/i,
    'its feature flags are incompatible with the other nodes',
  ],
  [
    /required feature flag not enabled|disabled_required_feature_flag|failed_to_initialize_feature_flags_registry/i,
    'feature flags that this version requires are disabled',
  ],
  [
    /plugins?[^\n]*(not found|could not be found|missing)|failed_to_(load|enable)_plugin/i,
    'an enabled plugin is missing',
  ],
  [
    /failed_to_prepare_configuration|conf_is_invalid|bad_config|unknown_(config|setting)|You've tried to set/i,
    'the configuration has settings that this version does not know',
  ],
  [/eaddrinuse/i, 'a port is already in use'],
  [
    /Connection attempt from node .* rejected|Invalid challenge|bad cookie/i,
    'its Erlang cookie does not match the other nodes',
  ],
  [/enospc|no space left/i, 'the disk is full'],
  [/eacces|permission denied/i, 'files do not belong to the user rabbitmq'],
  [/timeout_waiting_for_tables|waiting for (Mnesia|Khepri)/i, 'it is waiting for other members that it cannot reach'],
  [/inconsistent_cluster|inconsistent_database/i, 'the other nodes do not list it as a member'],
  [/otp_version_too_old|requires Erlang/i, 'its Erlang is too old'],
];

/** Returns the cause of a boot failure, if the log shows it. */
export const reasonInLog = (log: string): string | undefined =>
  bootFailures.find(([pattern]) => pattern.test(log))?.[1];

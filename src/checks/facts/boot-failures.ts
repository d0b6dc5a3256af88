import { crashReasons } from './crash-reasons.ts';
import { withoutClientEntries } from './log-entries.ts';

/**
 * Returns the cause of the latest boot failure, if the log shows it. The log may join several files with several
 * attempts. The cause may name a setting, but never its value.
 */
export function reasonInLog(log: string): string | undefined {
  return latestAttempts(log)
    .map((text) => refusedImport(text) ?? firstReason(text))
    .find((reason) => reason !== undefined);
}

/**
 * Explains a boot that the import of definitions has ended. `configured` are the paths of the settings, for a log that
 * names no file.
 */
export function refusedImport(log: string, configured: readonly string[] = []): string | undefined {
  const boots = crashReasons(log).filter(({ kind }) => kind === 'boot');
  const latest = boots.filter(({ time }) => time === boots.at(-1)?.time);
  const [, logged, steps = ''] = lastImport.exec(log) ?? [];
  // Any other error is of the import only if nothing else was logged meanwhile.
  const isInImport = logged !== undefined && !/^(?!.*(?:[Ii]mport|\[(?:error|warning|debug)\])).+/m.test(steps);
  const error = latest.find(({ isOfImport }) => isOfImport) ?? (isInImport ? latest[0] : undefined);
  // Other steps of a boot can fail with a plain text too.
  const isEvident = logged !== undefined || configured.length > 0 || importWords.test(log);
  if (error === undefined || !isEvident) return undefined;
  const inDirectory = /failed_to_import_definitions,[^"]{0,200}"(.+?)"/.exec(log)?.[1];
  const file = logged ?? inDirectory ?? (configured.join(' and ') || 'FILE');
  const objects = [...steps.matchAll(/Importing \w+ \d+ ([a-z ]+)/g)].at(-1)?.[1];
  const refused = `refuses ${objects === undefined ? 'its content' : `one of its ${objects}`} (${error.text})`;
  const remedy = /\bha-.* not recognised policy/.test(error.text)
    ? `replace it on every node with the copy from export_definitions --boot-file ${file} --target-version 4.0.0 COPY, with --default-queue-type VHOST=quorum for each migrated virtual host`
    : 'correct that file on every node';
  return `it imports ${file === 'FILE' ? 'a file of definitions' : file} at boot (load_definitions), and ${refused}; ${remedy}. On a running node of this version, import_definitions --dry-run explains each object of a file that would be refused`;
}

const importWords = /Validation failed|not_json|invalid_definitions_file|failed_to_import|vhost_limit_exceeded/;

const lastImport =
  /Applying definitions from file at '(.+)'\n((?:(?!.*(?:Applying definitions|Ready to start client)).*\n){0,3000}?).*BOOT FAILED/;

/** Returns the log of the latest boot attempt and, if that has not failed yet, the log since the failure before it. */
export function latestAttempts(log: string): readonly string[] {
  const lines = timedLines(log);
  const timesOf = (text: string) =>
    [
      ...new Set(
        lines.filter((line) => line.hasTime && beforeQuotes(line.text).includes(text)).map(({ time }) => time),
      ),
    ].sort((a, b) => b - a);
  const textSince = (start: number) =>
    lines
      .filter(({ time }) => time >= start)
      .map(({ text }) => text)
      .join('\n');
  const [last = 0, previous] = timesOf('BOOT FAILED');
  // The lines of a failure surround its BOOT FAILED, so two failures are split in the middle.
  const start = Math.max(previous === undefined ? 0 : (previous + last) / 2, ...timesOf('Server startup complete'));
  // The broker switches its logging after it has accepted the configuration.
  const configured = Math.max(start, ...timesOf('Logging: switching to configured'));
  // systemd may have begun another attempt, which has not failed yet.
  return (configured > last ? [configured, start] : [configured]).map(textSince);
}

/** Returns the name of the pattern that matches the newest line; undefined if no line with a time matches any. */
export function latestInLog<Name extends string>(log: string, patterns: Record<Name, RegExp>): Name | undefined {
  const names = Object.keys(patterns) as Name[];
  return timedLines(log)
    .filter(({ hasTime }) => hasTime)
    .toSorted((one, other) => one.time - other.time)
    .flatMap(({ text }) => names.filter((name) => patterns[name].test(beforeQuotes(text))))
    .at(-1);
}

/** A crash report may quote what a client sent. */
const beforeQuotes = (line: string): string => line.replace(/["'].*/s, '');

/** A line without a time belongs to the line before it. Lines before the first time always count. */
function timedLines(log: string): readonly { text: string; time: number; hasTime: boolean }[] {
  let time = Number.POSITIVE_INFINITY;
  return withoutClientEntries(log)
    .split('\n')
    .map((line) => {
      const [, day, clock] = /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d\.\d{3})/.exec(line) ?? [];
      const own = Date.parse(`${day}T${clock}Z`);
      const hasTime = !Number.isNaN(own);
      if (hasTime) time = own;
      return { text: line.slice(0, 10_000), time, hasTime };
    });
}

function firstReason(text: string): string | undefined {
  for (const [pattern, reason] of bootFailures) {
    const match = pattern.exec(text);
    if (match !== null) return reason.replaceAll(/\$(\d)/g, (_, group: string) => match[Number(group)] ?? '');
  }
  return undefined;
}

export const disabledFlags = 'feature flags that this version requires are disabled';

/** Log patterns that explain a boot failure, most informative first. `$1` stands for a group of the pattern. */
const bootFailures: readonly (readonly [RegExp, string])[] = [
  [
    /cannot run on Erlang ([\d.]+).*minimum required version is ([\d.]+)/,
    'its Erlang is too old: it has $1 and needs $2 or later',
  ],
  [
    /(erlang|otp)_version_too_old|(cannot run on|requires) Erlang|compiled for a later version of the run/i,
    'its Erlang is too old',
  ],
  [/(?:You've tried to set|set unknown variable:) ([^\s,]+)/, 'this version does not know the setting $1'],
  [/ (\S+) invalid, PEM file/, 'the file that $1 names is missing, unreadable or not in PEM format'],
  [/ (\S+) invalid, file (?:does not|doesn't) exist/, 'the file that $1 names is missing or unreadable'],
  [
    /Error transforming datatype for: (\S+)\n.*acceptable values are: ([\w, .-]+)/,
    'this version accepts only these values of $1: $2',
  ],
  [/Error transforming datatype for: (\S+)\n.*maximum allowed value of (\d+)/, '$1 is above its maximum of $2'],
  [/Error transforming datatype for: (\S+)/, 'this version refuses the value of $1'],
  [/ - (\S+) invalid, (.{1,200})/, 'this version refuses the value of $1 ($2)'],
  [/Classic queues v1 are no longer supported/, 'this version refuses classic_queue.default_version = 1'],
  [
    /mqtt\.subscription_ttl \(in milliseconds\) is unsupported/,
    'this version refuses the setting mqtt.subscription_ttl',
  ],
  [/Translation for '([^'\n]+)' found invalid configuration/, 'this version refuses the settings for $1'],
  [/Syntax error in (\S+) after line (\d+)/, '$1 has a syntax error near line $2'],
  [/Failed to load advanced configuration file "([^"\n]+)"/, '$1 has a syntax error or cannot be read'],
  [/failed_to_read_advanced_configuration_file/, 'advanced.config has a syntax error or cannot be read'],
  [
    /bad_config_entry_decoder|config_decryption_error|Error while decrypting key/,
    'it cannot decrypt a setting; since 4.0, a password with a colon in rabbitmq.conf counts as encrypted',
  ],
  [
    /failed_to_(prepare|parse)_configuration|conf_is_invalid|bad_config|unknown_(config|setting)/i,
    'this version refuses its configuration',
  ],
  [
    /MaxSizeAuth =< MaxMsgSize/,
    'mqtt.max_packet_size_authenticated (16 MiB by default) is greater than max_message_size',
  ],
  [
    /failed_to_deny_deprecated_features,\s*\[(\w+)/,
    'its settings deny the deprecated feature $1, which the cluster uses; set deprecated_features.permit.$1 = true in its rabbitmq.conf',
  ],
  [
    /incompatible_feature_flags|Feature flags: .*unsupported/i,
    'its feature flags are incompatible with the other nodes',
  ],
  [
    /required feature flag not enabled|disabled_required_feature_flag|failed_to_initialize_feature_flags_registry/i,
    disabledFlags,
  ],
  [/local definition file '(.+?)' does not exist/, 'it imports $1 at boot (load_definitions), and cannot read it'],
  [/missing_dependencies/, 'a plugin needs another plugin or an Erlang application that is missing'],
  [
    /(?:Ranch listener .*\{port,(?=.*eaddrinuse)|distribution port (?=.*in use by another))(\d+)/,
    'a port is already in use: $1; stop the process that `sudo ss -ltnp` names there, or configure another port',
  ],
  [/eaddrinuse/i, 'a port is already in use'],
  [/epmd_error|epmd error for host/, 'it cannot reach epmd under its own host name, which may have a stale address'],
  [
    /nodistribution/,
    'Erlang cannot start its distribution (nodistribution): its own host name may have a stale address',
  ],
  [
    // A refused node tool says nothing about a boot.
    /^(?!.*rabbitmqcli).*(?:Connection attempt from node .* rejected|Invalid challenge|bad cookie)/im,
    'its Erlang cookie does not match the other nodes',
  ],
  [/enospc|no space left/i, 'the disk is full'],
  [/eacces|permission denied/i, 'files do not belong to the user rabbitmq'],
  [
    /plugins?[^\n]*(not found|could not be found|missing)|failed_to_(load|enable)_plugin/i,
    'an enabled plugin is missing',
  ],
  [/timeout_waiting_for_tables|waiting for (Mnesia|Khepri)/i, 'it is waiting for other members that it cannot reach'],
  [/inconsistent_cluster|inconsistent_database/i, 'the other nodes do not list it as a member'],
];

import {
  duration,
  flag,
  type OptionFlag,
  oneOf,
  option,
  optionalFlag,
  rabbitctlOnly,
  seconds,
  type Values,
} from './input.ts';

const ignored = () =>
  rabbitctlOnly({ ...option('accepted under the name of a node tool'), hidden: true, ignored: true });

const outputFormats = ['json', 'ndjson', 'yaml', 'markdown', 'wide', 'csv'] as const;
const { default: _, ...outputFormat } = oneOf('output with stable keys and types', outputFormats, 'json');

/**
 * The options of every command: the node tools' (rabbitmq_cli `core/parser.ex`) and rabbitctl's own. Options marked
 * `rabbitctlOnly` are never forwarded to a node tool.
 */
export const globalFlags = {
  node: rabbitctlOnly(option('target node, such as rabbit@mq1', 'n')),
  timeout: seconds('timeout in seconds', undefined, 't'),
  vhost: { ...option('virtual host', 'p'), hidden: true, ignored: true },
  quiet: flag('no banner', 'q'),
  silent: flag('no banner and no table header', 's'),
  longnames: optionalFlag('long node names', 'l'),
  output: rabbitctlOnly({ ...outputFormat, char: 'o' } as OptionFlag<(typeof outputFormats)[number] | undefined>),
  formatter: option(
    'table, pretty_table, csv, json, json_stream, erlang, string, string_per_line, inspect, report, encrypted_conf_value',
  ),
  'table-headers': { ...flag('no header row'), default: true },
  'pad-to-header': flag('pad each cell to the width of its header'),
  'dry-run': flag('validate the command line, and change nothing'),
  'print-stacktrace': flag('print the stack trace of an unexpected error'),
  // oclif's parser takes any character, and only its types insist on a letter.
  help: rabbitctlOnly({ ...flag('show help for the command', '?' as 'h'), allowNo: false }),
  cluster: rabbitctlOnly(option('cluster name in the config file', 'C')),
  config: rabbitctlOnly(option('config file')),
  url: rabbitctlOnly(option('URL of the Management HTTP API')),
  username: rabbitctlOnly(option('user for the Management HTTP API')),
  'password-file': rabbitctlOnly(option('file with the password of that user')),
  'password-stdin': rabbitctlOnly(optionalFlag('read that password from the first line of stdin')),
  'token-file': rabbitctlOnly(option('file with a bearer token, instead of user and password')),
  ssh: rabbitctlOnly(option('[user@]host[:port] to reach the node over SSH')),
  tunnel: rabbitctlOnly(optionalFlag('send HTTP through the SSH connection')),
  ca: rabbitctlOnly(option('PEM file of the CA that signed the API certificate')),
  cert: rabbitctlOnly(option('PEM file with a client certificate')),
  key: rabbitctlOnly(option('PEM file with the client key')),
  'server-name': rabbitctlOnly(option('host name expected in the API certificate')),
  'accept-new-host-keys': rabbitctlOnly(optionalFlag('add unknown SSH host keys to known_hosts')),
  retry: duration('while the broker is unreachable, repeat reads and unsent writes for this long: 30s, 5m', undefined),
  'api-only': rabbitctlOnly(optionalFlag('use only HTTP: run nothing on the machines')),
  json: rabbitctlOnly(flag('as -o json; for node tool commands, --formatter json')),
  color: rabbitctlOnly({ ...flag('no colours'), default: true }),
  pager: rabbitctlOnly({ ...flag('no pager for long lists and help'), default: true }),
  yes: rabbitctlOnly(flag('answer yes to every question')),
  debug: rabbitctlOnly(flag('print requests and remote commands to stderr')),
  printer: ignored(),
  file: ignored(),
  'script-name': ignored(),
  'rabbitmq-home': ignored(),
  'data-dir': ignored(),
  'mnesia-dir': ignored(),
  'plugins-dir': ignored(),
  'enabled-plugins-file': ignored(),
  'aliases-file': ignored(),
  'erlang-cookie': ignored(),
} as const;

/** The multi-node options exist only on commands that accept them. */
export type GlobalFlags = Omit<Values<typeof globalFlags>, 'vhost'> & {
  readonly 'all-nodes'?: boolean;
  readonly nodes?: string | undefined;
  readonly parallel?: number | undefined;
};

/** Returns the requested formatter; --json overrides --formatter. Undefined means the command's default. */
export function requestedFormatter({
  json,
  formatter,
}: {
  readonly json?: unknown;
  readonly formatter?: string | undefined;
}): string | undefined {
  return json === true ? 'json' : formatter;
}

import { flag, integer, option, optionalFlag, ours, type Values } from './input.js';

const ignored = () => ours({ ...option('accepted for compatibility; has no effect'), hidden: true });

/**
 * The options of every command: the node tools' (rabbitmq_cli `core/parser.ex`) and rabbitctl's own. Options marked
 * `rabbitctlOnly` are never forwarded to a node tool.
 */
export const globalFlags = {
  node: ours(option('target node, such as rabbit@mq1', 'n')),
  timeout: integer('timeout in seconds', undefined, 't'),
  vhost: { ...option('virtual host', 'p'), hidden: true },
  quiet: flag('no banner', 'q'),
  silent: flag('no banner and no table header', 's'),
  longnames: optionalFlag('long node names', 'l'),
  formatter: option(
    'table, pretty_table, csv, json, json_stream, erlang, string, string_per_line, inspect, report, encrypted_conf_value',
  ),
  'table-headers': { ...flag('no header row'), default: true },
  'pad-to-header': flag('pad each cell to the width of its header'),
  'dry-run': flag('only validate and print the banner'),
  'print-stacktrace': flag('print the stack trace of an unexpected error'),
  // oclif's parser takes any character, and only its types insist on a letter.
  help: ours({ ...flag('show help for the command', '?' as 'h'), allowNo: false }),
  cluster: ours(option('cluster name in the config file', 'C')),
  config: ours(option('config file')),
  url: ours(option('URL of the Management HTTP API')),
  username: ours(option('user for the Management HTTP API')),
  'password-file': ours(option('file with the password of that user')),
  'password-stdin': ours(optionalFlag('read that password from the first line of stdin')),
  'token-file': ours(option('file with a bearer token, instead of user and password')),
  ssh: ours(option('[user@]host[:port] to reach the node over SSH')),
  tunnel: ours(optionalFlag('send HTTP through the SSH connection')),
  ca: ours(option('PEM file of the CA that signed the API certificate')),
  cert: ours(option('PEM file with a client certificate')),
  key: ours(option('PEM file with the client key')),
  'server-name': ours(option('host name expected in the API certificate')),
  'accept-new-host-keys': ours(optionalFlag('add unknown SSH host keys to known_hosts')),
  'api-only': ours(optionalFlag('use only HTTP: run nothing on the machines')),
  json: ours(flag('short for --formatter json')),
  color: ours({ ...flag('no colours'), default: true }),
  yes: ours(flag('answer yes to every question')),
  debug: ours(flag('print requests and remote commands to stderr')),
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

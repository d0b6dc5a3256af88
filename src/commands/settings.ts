import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { option, rabbitctlOnly } from '../cli/flags/input.ts';
import type { PasswordSource, Setting, TokenSource } from '../config/layer.ts';
import type { NodeSettings } from '../config/node-settings.ts';
import type { Settings as ResolvedSettings } from '../config/settings.ts';
import { type Result, value } from '../format/result.ts';
import { hideLogin } from '../text/hide-secrets.ts';

export default class Settings extends BaseCommand<typeof Settings> {
  static override readonly section = 'help';
  static override summary = 'Shows each setting and where it came from; --import converts a rabbitmqadmin.conf';
  static override needs: Needs = { via: 'local' };
  static override onlyReads = true;
  static override guide = 'docs/connect.md';
  static override readonly formatter = 'table';
  static override returnsRows = true;
  static override paged = true;
  static override flags = {
    import: rabbitctlOnly(option('rabbitmqadmin.conf (v1 or v2) to print as a rabbitctl config file')),
  };
  static override examples = ['rabbitctl -C prod settings', 'rabbitctl settings --import ~/.rabbitmqadmin.conf'];

  async run(): Promise<Result> {
    if (this.flags.import !== undefined) {
      const { importRabbitmqadminConf } = await import('../config/rabbitmqadmin/convert.ts');
      return value((await importRabbitmqadminConf(this.flags.import)).trimEnd());
    }
    return {
      kind: 'rows',
      columns: ['node', 'setting', 'value', 'origin'],
      rows: settingsReport(this.settings).map(({ node = '', name, value: set, origin }) => [
        node,
        name,
        set ?? '',
        origin,
      ]),
      streamed: true,
    };
  }
}

/** One line of `rabbitctl settings`. */
export interface SettingRow {
  /** The node that the setting applies to; absent for a global setting. */
  readonly node?: string;
  readonly name: string;
  readonly value: string | number | boolean | readonly string[] | undefined;
  readonly origin: string;
}

/** Lists every setting with its origin and hides passwords. For further nodes, lists only differences from the first. */
export function settingsReport(settings: ResolvedSettings): SettingRow[] {
  const [first, ...others] = settings.nodes;
  const firstRows = nodeRows(first);
  const firstRowKeys = new Set(firstRows.map(rowKey));
  return [
    row('config', settings.config),
    row('cluster', settings.cluster),
    row('node', first.name),
    ...(settings.vhost ? [row('vhost', settings.vhost)] : []),
    row('timeout', settings.timeout),
    row('api_only', settings.apiOnly),
    row('longnames', settings.longnames),
    ...Object.entries(settings.health).map(([name, { value, origin }]) =>
      row(`health ${name}`, { value: value.length === 0 ? 'off' : value.map(String), origin }),
    ),
    ...firstRows,
    ...others.flatMap((node) => nodeRows(node).filter((line) => !firstRowKeys.has(rowKey(line)))),
  ];
}

function nodeRows(settings: NodeSettings): SettingRow[] {
  const { api, ssh } = settings;
  const node = settings.name.value;
  const user = api.username.value;
  const rows = [
    row('url', api.url),
    ...(api.token.value === undefined
      ? [
          row('username', {
            value: typeof user === 'string' ? user : describeSecretSource(user),
            origin: api.username.origin,
          }),
          row('password', { value: describeSecretSource(api.password.value), origin: api.password.origin }),
        ]
      : [row('token', { value: describeSecretSource(api.token.value), origin: api.token.origin })]),
    row('ca', api.ca),
    row('cert', api.cert),
    row('key', api.key),
    row('server_name', api.serverName),
    row('tls_min_version', api.tlsMinVersion),
    row('proxy', { value: api.proxy.value && hideLogin(api.proxy.value), origin: api.proxy.origin }),
    row(api.portForward ? 'port_forward' : 'tunnel', api.tunnel),
    row('ssh host', { value: ssh.host.value ?? 'this machine', origin: ssh.host.origin }),
    row('ssh port', ssh.port),
    row('ssh user', ssh.user),
    row('ssh jump', ssh.jump),
    row('ssh sudo', ssh.sudo),
    row('ssh exact_output', ssh.exactOutput),
    row('ssh identity', ssh.identity),
    row('ssh known_hosts', ssh.knownHosts),
    row('ssh config_file', ssh.configFile),
    row('ssh exec', ssh.exec),
    row('accept_new_host_keys', ssh.acceptNewHostKeys),
  ];
  return node === undefined ? rows : rows.map((line) => ({ node, ...line }));
}

/** Describes the source of a secret, never its value. */
function describeSecretSource(source: PasswordSource | TokenSource): string {
  switch (source.from) {
    case 'text':
      return '(set)';
    case 'environment':
      return `(environment variable ${source.variable})`;
    case 'file':
      return `(file ${source.file})`;
    case 'command':
      return `(command ${source.argv[0]})`;
    case 'stdin':
      return '(stdin)';
    case 'prompt':
      return '(asked for)';
    case 'oauth':
      return `(OAuth 2, ${source.client.flow} of ${source.client.clientId})`;
  }
}

const row = (name: string, { value, origin }: Setting<SettingRow['value']>): SettingRow => ({ name, value, origin });

const rowKey = ({ name, value, origin }: SettingRow): string => JSON.stringify([name, value, origin]);

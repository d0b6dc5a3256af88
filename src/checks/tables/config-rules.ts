import { compareVersions } from '../../cluster/capabilities.js';
import { type Setting, settingsOf } from './config-settings.js';

export interface ConfigFinding {
  readonly level: 'blocker' | 'warning';
  readonly message: string;
  readonly source: string;
}

/**
 * Finds settings in rabbitmq.conf and advanced.config that are a problem for the target but not for the current
 * version. Never reports their values.
 */
export function configFindings(
  files: Readonly<Record<Setting['file'], string>>,
  from: string,
  to: string,
): readonly ConfigFinding[] {
  const settings = settingsOf(files);
  const isNewInTarget = ({ since }: { readonly since: string }): boolean =>
    compareVersions(from, since) < 0 && compareVersions(to, since) >= 0;
  const set = configRules
    .filter(isNewInTarget)
    .flatMap(({ key, when, level, says, source }) =>
      settings
        .filter(({ name, value }) => key.test(name) && (when === undefined || when(value)))
        .map((setting) => ({ level, message: `${settingLabel(setting)} ${says} (${source})`, source })),
    );
  const unset = configDefaults
    .filter(isNewInTarget)
    .filter(({ key }) => !settings.some(({ name }) => key.test(name)))
    .map(({ says, source }) => ({ level: 'warning' as const, message: `${says} (${source})`, source }));
  return [...set, ...unset];
}

const settingLabel = ({ name, file }: Setting): string => (file === 'rabbitmq.conf' ? name : `${name} in ${file}`);

/** A setting that a version treats differently from its predecessors. */
export interface ConfigRule {
  /** The first affected version. */
  readonly since: string;
  /** The dotted name: `frame_max` in rabbitmq.conf, `rabbit.frame_max` in advanced.config. */
  readonly key: RegExp;
  /** Selects the affected values. Default: all. */
  readonly when?: (value: string) => boolean;
  readonly level: ConfigFinding['level'];
  /** Message text that follows the setting's name. */
  readonly says: string;
  readonly source: string;
}

/** A key that was removed from the schema prevents the boot if it is in rabbitmq.conf. In advanced.config it is ignored. */
const configRules: readonly ConfigRule[] = [
  {
    ...{ since: '3.12.0', key: /^management\.(enable_uaa|uaa_(client_id|client_secret|location))$/, level: 'blocker' },
    ...{
      says: 'was removed, and the broker does not boot with it: use management.oauth_*',
      source: 'release notes 3.12.0',
    },
  },
  {
    ...{ since: '3.13.0', key: /^mqtt\.subscription_ttl$/, level: 'blocker' },
    says: 'was removed, and the broker does not boot with it: use mqtt.max_session_expiry_interval_seconds, in seconds',
    source: 'release notes 3.13.0',
  },
  {
    ...{ since: '3.13.0', key: /^rabbitmq_mqtt\.subscription_ttl$/, level: 'warning' },
    says: 'has no effect any more: use max_session_expiry_interval_seconds, in seconds',
    source: 'release notes 3.13.0',
  },
  {
    ...{ since: '3.13.0', level: 'warning', when: (value) => value === 'true' },
    key: /^(auth_ldap|rabbitmq_auth_backend_ldap)\.use_(ssl|starttls)$/,
    says: 'is on: with Erlang 26 the certificate of the LDAP server is verified unless verification is disabled',
    source: 'release notes 3.13.0',
  },
  {
    ...{ since: '4.0.0', key: /^classic_queue\.default_version$/, level: 'blocker', when: (value) => value === '1' },
    ...{
      says: 'is 1, which is no longer supported, and the broker does not boot with it',
      source: 'release notes 4.0.1',
    },
  },
  {
    ...{ since: '4.0.0', key: /^cluster_formation\.randomized_startup_delay_range\./, level: 'blocker' },
    ...{ says: 'was removed, and the broker does not boot with it', source: 'release notes 4.0.1' },
  },
  {
    // The notes call them mqtt.default_password and rabbitmq_amqp1_0.default_vhost; these are the names in the schemas of 3.13.7.
    ...{ since: '4.0.0', key: /^(mqtt\.default_(user|pass)|amqp1_0\..+)$/, level: 'blocker' },
    says: 'was removed, and the broker does not boot with it (anonymous clients: anonymous_login_user, anonymous_login_pass)',
    source: 'release notes 4.0.1; schemas of v3.13.7 and v4.0.1',
  },
  {
    ...{ since: '4.0.0', level: 'warning' },
    key: /^(rabbitmq_mqtt\.default_(user|pass)|rabbitmq_amqp1_0\.[^.]+|rabbit\.cluster_formation\.randomized_startup_delay_range)$/,
    ...{ says: 'has no effect any more', source: 'release notes 4.0.1; schemas of v3.13.7 and v4.0.1' },
  },
  {
    ...{ since: '4.1.0', key: /^(rabbit\.)?frame_max$/, level: 'blocker', when: (value) => isBelow(value, 8192) },
    says: 'is below 8192: every AMQP 0-9-1 client would be refused',
    source: 'release notes 4.1.0; rabbit_reader.erl of v4.1.0',
  },
  {
    ...{ since: '4.1.0', level: 'blocker' },
    key: /^cluster_formation\.etcd\.ssl_options\.(dh|dhfile|fail_if_no_peer_cert)$/,
    ...{ says: 'was removed, and the broker does not boot with it', source: 'release notes 4.1.0' },
  },
  {
    ...{ since: '4.2.0', key: /\.cacerts\.[^.]+$/, level: 'blocker' },
    ...{ says: 'was removed, and the broker does not boot with it: use cacertfile', source: 'release notes 4.2.0' },
  },
  {
    ...{ since: '4.2.0', level: 'warning', when: (value) => !/^(rabbit_auth_backend_)?internal$/.test(value) },
    key: /^auth_backends\.\d+(\.auth[nz])?$/,
    says: 'may name a plugin backend: it is dropped unless that plugin is enabled, and the broker does not boot if no backend is left',
    source: 'release notes 4.2.0; rabbit_access_control.erl of v4.2.0',
  },
  {
    ...{ since: '4.2.0', key: /^rabbit\.auth_backends$/, level: 'warning' },
    when: (value) => value !== '[rabbit_auth_backend_internal]',
    says: 'may name plugins: those that are not enabled are dropped, and the broker does not boot if no backend is left',
    source: 'release notes 4.2.0; rabbit_access_control.erl of v4.2.0',
  },
  {
    ...{ since: '4.3.0', key: /^(rabbit\.)?cluster_partition_handling(\.|$)/, level: 'warning' },
    ...{ says: 'has no effect any more: Raft handles partitions', source: 'release notes 4.3.0' },
  },
];

/** A changed default. Applies only if the key is not set. */
export interface ConfigDefault {
  readonly since: string;
  readonly key: RegExp;
  readonly says: string;
  readonly source: string;
}

const configDefaults: readonly ConfigDefault[] = [
  {
    ...{ since: '4.0.0', key: /^(rabbit\.)?max_message_size$/, source: 'release notes 4.0.1' },
    says: 'max_message_size is not set: its default falls from 128 MiB to 16 MiB, and larger messages are refused',
  },
];

/** Whether a size from rabbitmq.conf (`4096`, `4KB`) is below `limit` bytes. 0 means unlimited. */
function isBelow(value: string, limit: number): boolean {
  const [, digits, unit = ''] = /^(\d+)\s*([a-z]*)$/i.exec(value) ?? [];
  const factor = { '': 1, b: 1, kb: 1024 }[unit.toLowerCase()];
  if (digits === undefined || factor === undefined) return false;
  const size = Number(digits) * factor;
  return size > 0 && size < limit;
}

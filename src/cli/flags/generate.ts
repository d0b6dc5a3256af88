import { isIP, isIPv4 } from 'node:net';
import { type BalancerProtocol, protocolNames } from '../../cluster/load-balancer.ts';
import { UsageError } from '../../errors.ts';
import { nearest } from '../../text/nearest.ts';
import { parseSize, plainVersion } from '../../text/quantities.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { newestTestedSeries } from '../../versions/upgrade-path.ts';
import {
  accumulates,
  oneOf,
  option,
  parsedOption,
  parsePositiveInteger,
  rabbitctlOnly,
  takes,
  withDefault,
} from './input.ts';
import { count } from './topology.ts';

type Ports = Readonly<Record<string, number>>;

/** Options shared by haproxy and nginx. */
export const balancerFlags = {
  protocols: rabbitctlOnly(
    parsedOption(
      `comma-separated protocols: ${protocolNames.join(', ')}; default all enabled ones except management and prometheus`,
      (word, name) => word.split(',').map((text) => parseProtocol(text.trim(), name)),
    ),
  ),
  'bind-address': rabbitctlOnly(
    withDefault(
      parsedOption('address that the balancer listens on; default 0.0.0.0', (word, name) => {
        if (/^[A-Za-z0-9.:_-]+$/.test(word)) return word;
        throw new UsageError(`--${name} takes an address, not "${word}"`);
      }),
      '0.0.0.0',
    ),
  ),
  port: rabbitctlOnly(
    withDefault(
      accumulates(
        parsedOption(
          'balancer ports, if different from the node ports: amqp=5673,mqtt=1884',
          (word, name): Ports => Object.fromEntries(word.split(',').map((pair) => parsePortMapping(pair.trim(), name))),
        ),
      ),
      {},
    ),
  ),
  'max-connections': rabbitctlOnly(
    parsedOption('maximum connections per protocol (haproxy) or per node (nginx)', parsePositiveInteger),
  ),
};

function parseProtocol(text: string, name: string): BalancerProtocol {
  const found = protocolNames.find((known) => known === text.toLowerCase());
  if (found !== undefined) return found;
  const suggestion = nearest(text, protocolNames);
  const hint = `${suggestion === undefined ? '' : `Did you mean ${suggestion}? `}Available protocols: ${protocolNames.join(', ')}.`;
  throw new UsageError(`--${name}: unknown protocol ${text}`, { hint });
}

function parsePortMapping(pair: string, name: string): readonly [string, number] {
  const [, service = '', port = ''] = /^([a-z0-9-]+)=(\d{1,5})$/.exec(pair) ?? [];
  if (service !== '' && Number(port) >= 1 && Number(port) <= 65_535) return [service, Number(port)];
  throw new UsageError(`--${name} takes PROTOCOL=PORT, such as amqp=5673, not "${pair}"`);
}

/** The values go into files of several formats, so each option accepts only the characters that it needs. */
function checked<D extends string | undefined>(
  description: string,
  rule: Pick<RegExp, 'test'>,
  expected: string,
  value: D,
  respell = (word: string) => word,
) {
  const parse = (word: string, name: string): string => {
    if (word.length <= 255 && rule.test(respell(word))) return respell(word);
    throw new UsageError(`--${name} takes ${expected}, not "${word.slice(0, 255)}"`);
  };
  const text = value === undefined ? description : `${description}; default ${value}`;
  return rabbitctlOnly(withDefault<string | undefined, D>(parsedOption(text, parse), value));
}

const ownAddress = (description: string) => checked(description, { test: isIPv4 }, 'an IPv4 address', undefined);

export const keepalivedFlags = {
  address: checked(
    'the shared address, to which clients connect',
    { test: (word) => isIPv4(word.replace(/\/([1-9]|[12]\d|3[0-2])$/, '')) },
    'an IPv4 address, such as 10.0.0.100/24',
    undefined,
  ),
  interface: checked('network interface of the address', /^\w[\w.-]{0,14}$/, 'a name such as eth0', undefined),
  local: ownAddress('address of the machine that gets this file'),
  peer: ownAddress('address of the other machine'),
  'router-id': rabbitctlOnly(withDefault(count('VRRP id, the same on both machines; default 51', 255), 51)),
  service: checked('systemd unit of the balancer', /^\w[\w.@-]*$/, 'a unit such as haproxy or nginx', 'haproxy'),
};

const isSupported = (version: string): boolean =>
  /^[1-9]\d?(\.(0|[1-9]\d?)){1,2}$/.test(version) && hasFeature(version, 'import_awaits_cluster_size');

function parsePlugins(word: string, name: string): readonly string[] {
  const plugins = word.split(',').map((plugin) => plugin.trim());
  const wrong = plugins.find((plugin) => !/^[a-z]{1,30}_\w{1,60}$/.test(plugin));
  if (wrong !== undefined) throw new UsageError(`--${name} takes full names such as rabbitmq_shovel, not "${wrong}"`);
  if (plugins.length > 100) throw new UsageError(`--${name} takes at most 100 plugins`);
  return [...new Set(plugins)];
}

const newClusterFlags = {
  nodes: rabbitctlOnly(takes('N', oneOf<string>('number of nodes, 3 by default', [...'123456789'], '3'))),
  version: checked(
    'RabbitMQ series or release',
    { test: isSupported },
    'a version from 3.10 on, such as 4.1 or 4.1.8',
    newestTestedSeries,
    plainVersion,
  ),
  name: checked(
    'name of the cluster',
    /^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$/,
    'up to 40 lowercase letters, digits and inner hyphens, starting with a letter',
    'mq',
  ),
  image: checked(
    'image of that version; default rabbitmq:VERSION-management',
    /^[a-z0-9][\w./:@-]*$/,
    'an image such as rabbitmq:4.3-management-alpine',
    undefined,
  ),
  plugins: rabbitctlOnly(
    withDefault(parsedOption('plugins besides management and Prometheus, separated by commas', parsePlugins), []),
  ),
  definitions: rabbitctlOnly(option('definitions file that the nodes import when they boot')),
};

const firstPort = (kind: string, port: number) =>
  rabbitctlOnly(
    withDefault(parsedOption(`published ${kind} port of the first node; default ${port}`, parsePositiveInteger), port),
  );

export const composeFlags = {
  ...newClusterFlags,
  admin: checked('administrator to create', /^\w[\w.@-]*$/, 'letters, digits and . _ @ -', 'admin'),
  'bind-address': checked(
    'address of the published ports',
    { test: (word) => isIP(word) !== 0 && !word.includes('%') },
    'an IP address',
    '127.0.0.1',
  ),
  'amqp-port': firstPort('AMQP', 5672),
  'management-port': firstPort('management', 15_672),
};

const bytes = (description: string, value: string) =>
  checked(description, /^(?=.*[1-9])\d+(\.\d+)?[MGT]i?$/, 'an amount such as 512Mi or 4Gi', value, asQuantity);

/** Kubernetes writes 2GB as 2G, and 2GiB as 2Gi. Its `m` means a thousandth, so a size without B stays as it is. */
const asQuantity = (word: string): string =>
  /b$/i.test(word) && parseSize(word) !== undefined ? word.toUpperCase().replace(/[ B]/g, '').replace('I', 'i') : word;

export const kubernetesFlags = {
  ...newClusterFlags,
  namespace: checked(
    'namespace; by default kubectl chooses it',
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    'up to 63 lowercase letters, digits and inner hyphens',
    undefined,
  ),
  cpu: checked('CPU that each pod requests', /^(?=.*[1-9])\d+(m|\.\d{1,3})?$/, 'an amount such as 2 or 500m', '1'),
  memory: bytes('memory of each pod', '2Gi'),
  storage: bytes('size of the volume of each pod', '10Gi'),
  'storage-class': checked(
    'storage class; by default Kubernetes chooses it',
    /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/,
    'lowercase letters, digits, and inner dots and hyphens',
    undefined,
  ),
};

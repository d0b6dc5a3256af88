// The values that a broker accepts for shovels and federation upstreams. Source: rabbit_shovel_parameters and
// rabbit_federation_parameters at the release tags. A problem never quotes a value: URIs hold passwords.
import type { Fields } from '../../api/definitions.ts';
import { asRecord } from '../../api/shapes.ts';
import { hasFeature, isInRange } from '../capabilities.ts';
import { boolean, number, oneOf, text, type ValueRule, type VersionRange } from './accepted-keys.ts';
import { type Broker, type Problems, unlessExtended, wrongValue } from './refusal-checks.ts';

/** Checks the value of a shovel, an upstream or a set of upstreams. */
export function checkLink({ component, value }: Fields, broker: Broker): Problems {
  if (component === 'federation-upstream-set') {
    if (!Array.isArray(value)) return ['the value must be a list of upstreams'];
    return value.flatMap((member) =>
      checkKeys(asRecord(member), { ...upstreamKeys, upstream: required(text) }, broker),
    );
  }
  if (component === 'federation-upstream')
    return checkKeys(asRecord(value), { ...upstreamKeys, uri: required(uris) }, broker);
  return component === 'shovel' ? checkShovel(asRecord(value), broker) : [];
}

interface Key extends VersionRange {
  readonly rule?: ValueRule | undefined;
  readonly isRequired?: true;
}
type Keys = Readonly<Record<string, Key>>;

function checkKeys(value: Fields, keys: Keys, broker: Broker, isComplete = true): Problems {
  return [
    ...Object.entries(keys).map(
      ([name, { isRequired }]) => isRequired === true && !(name in value) && `${name} is missing`,
    ),
    ...Object.entries(value).map(([name, given]) => {
      const key = Object.hasOwn(keys, name) ? keys[name] : undefined;
      if (key === undefined) return isComplete && unlessExtended(broker, `${name} is not a known key here`);
      return isInRange(broker.version, key)
        ? wrongValue(name, given, key.rule)
        : `RabbitMQ ${broker.version} does not have the key ${name}`;
    }),
  ];
}

function checkShovel(value: Fields, broker: Broker): Problems {
  const { 'src-protocol': source = 'amqp091', 'dest-protocol': destination = 'amqp091' } = value;
  const protocols = ['amqp091', 'amqp10', ...(hasFeature(broker.version, 'local_shovels') ? ['local'] : [])];
  const keys = {
    ...shovelKeys,
    ...all('src-protocol dest-protocol', oneOf(...protocols)),
    ...(source === 'amqp10' ? { 'src-address': required(text) } : sourceKeys),
    ...(destination === 'amqp10' ? amqp10DestinationKeys : destinationKeys),
  };
  const hasCount = Number.isInteger(value['src-delete-after'] ?? value['delete-after']);
  // From 4.2 the other protocols have modules of their own, with further keys.
  const isComplete = !protocols.includes('local') || (source === 'amqp091' && destination === 'amqp091');
  return [
    ...checkKeys(value, keys, broker, isComplete),
    source !== 'amqp10' &&
      'src-queue' in value === 'src-exchange' in value &&
      'it needs either src-queue or src-exchange',
    'dest-queue' in value && 'dest-exchange' in value && 'dest-queue and dest-exchange exclude each other',
    source !== 'amqp10' && hasCount && value['ack-mode'] === 'no-ack' && 'no-ack excludes a number in src-delete-after',
  ];
}

const all = (names: string, rule?: ValueRule, range: VersionRange = {}): Keys =>
  Object.fromEntries(names.split(' ').map((name) => [name, { rule, ...range }]));
const required = (rule: ValueRule): Key => ({ rule, isRequired: true });

const uriPattern = /^amqps?:\/\/([^/?]*@)?(\[[^\]]*\]|[^:/?@]*)(:\d*)?(\/[^/?]*)?(\?.*)?$/i;
const uris: ValueRule = {
  accepts: (value) => [value].flat().every((uri) => typeof uri === 'string' && uriPattern.test(uri)),
  expected: 'an AMQP URI or a list of them, with %2F for a slash in the virtual host',
};
const deleteAfter: ValueRule = {
  accepts: (value) => Number.isInteger(value) || value === 'never' || value === 'queue-length',
  expected: 'never, queue-length or a whole number',
};
const properties: ValueRule = {
  accepts: (value) =>
    typeof value === 'object' &&
    Object.entries(asRecord(value)).every(([name, given]) =>
      /^(delivery_mode|priority|timestamp)$/.test(name)
        ? number.accepts(given)
        : /^(content_(type|encoding)|(correlation|message|user|app|cluster)_id|reply_to|expiration|type)$/.test(name) &&
          text.accepts(given),
    ),
  expected: 'an object of message properties',
};
const linkKeys = { ...all('ack-mode', oneOf('on-confirm', 'on-publish', 'no-ack')), ...all('reconnect-delay', number) };

const upstreamKeys: Keys = {
  ...linkKeys,
  ...all('exchange queue consumer-tag', text),
  ...all('prefetch-count max-hops expires message-ttl', number),
  ...all('trust-user-id bind-nowait', boolean),
  ...all('resource-cleanup-mode', oneOf('default', 'never')),
  ...all('channel-use-mode', oneOf('multiple', 'single'), { since: '3.8.13' }),
  ...all('queue-type', oneOf('classic', 'quorum'), { since: '3.13.1' }),
  ...all('ha-policy', text, { until: '3.13.1' }),
};

const shovelKeys: Keys = {
  ...linkKeys,
  'src-uri': required(uris),
  'dest-uri': required(uris),
  ...all('src-prefetch-count', number),
  ...all('src-delete-after', deleteAfter),
  ...all('dest-add-forward-headers dest-add-timestamp-header', boolean),
  ...all('internal internal_owner', undefined, { since: '4.2.0' }),
  ...all('src-consumer-name', text, { since: '4.3.0' }),
  ...all('src-delete-after-duration', undefined, { since: '4.3.5' }),
};

const sourceKeys: Keys = {
  ...all('src-queue src-exchange src-exchange-key', text),
  ...all('prefetch-count', number),
  ...all('delete-after', deleteAfter),
  ...all('src-queue-args', undefined, { since: '3.8.12' }),
  ...all('src-consumer-args', undefined, { since: '3.9.0' }),
  ...all('src-predeclared', boolean, { since: '4.0.0' }),
};

const destinationKeys: Keys = {
  ...all('dest-queue dest-exchange dest-exchange-key', text),
  ...all('add-forward-headers add-timestamp-header', boolean),
  ...all('publish-properties dest-publish-properties', properties),
  ...all('dest-queue-args', undefined, { since: '3.8.12' }),
  ...all('dest-predeclared', boolean, { since: '4.0.0' }),
};

const amqp10DestinationKeys: Keys = {
  'dest-address': required(text),
  ...all('dest-application-properties dest-message-annotations dest-properties'),
};

import { DataError, UsageError } from '../../errors.ts';
import { parseNamePattern } from '../../format/name-pattern.ts';
import {
  flag,
  integer,
  type JsonText,
  json,
  jsonText,
  type OptionFlag,
  oneOf,
  option,
  parsedOption,
  parseInteger,
  rabbitctlOnly,
  text,
  vhost,
  withDefault,
} from './input.ts';

/** JSON given by an option, parsed when it is used. */
export const jsonOption = (description: string): OptionFlag<JsonText | undefined> =>
  parsedOption(description, jsonText);

/** An option for a whole number from 1 to `max`. */
export const count = (description: string, max: number) =>
  parsedOption(description, (word, name) => {
    const number = parseInteger(word, name);
    if (number >= 1 && number <= max) return number;
    throw new UsageError(`--${name} takes a number from 1 to ${max}, not "${word}"`);
  });

export const groupShards = {
  'group-shards': rabbitctlOnly(flag('show the shards of a sharded queue as one queue; implies --api-only')),
} as const;

/** Options for declaring queues and exchanges. */
export const declareFlags = {
  durable: rabbitctlOnly({ ...flag('does not survive a node restart'), default: true }),
  'auto-delete': rabbitctlOnly(flag('delete it when its last consumer or binding is gone')),
  arguments: rabbitctlOnly(jsonOption('arguments, as JSON')),
} as const;

/** A regular expression to search for in names. */
export const pattern: OptionFlag<RegExp | undefined> = parsedOption('regular expression', (word, name) => {
  // An unset shell variable must not match every name.
  if (word === '') throw new UsageError(`--${name} is empty`, { hint: `To match all names, use --${name} '.*'` });
  return parseNamePattern(word, `--${name} is not a valid regular expression: ${word}`);
});

export const idempotently = rabbitctlOnly(flag('succeed even if there is nothing to delete'));

/** Validates a new name. The server would silently strip line breaks and create a different object. Throws DataError. */
export function checkNewName(name: string): void {
  if (name === '') throw new DataError('a name must not be empty');
  if (name.startsWith('name=')) {
    throw new UsageError(
      `pass the name without a prefix: ${JSON.stringify(name.slice(5))}, not ${JSON.stringify(name)}`,
    );
  }
  if (/[\r\n]/.test(name)) {
    throw new DataError('a name with a line break cannot be declared: the server would remove the line break');
  }
  if (Buffer.byteLength(name) > 255) throw new DataError('a name must not exceed 255 bytes');
}

/** Options that identify a binding. */
export const bindingFlags = {
  vhost,
  source: rabbitctlOnly(option('source exchange')),
  destination: rabbitctlOnly(option('destination queue or exchange')),
  'destination-type': rabbitctlOnly(oneOf('destination type', ['queue', 'exchange'], 'queue')),
  'routing-key': rabbitctlOnly({ ...option('routing key; empty by default') }),
  arguments: rabbitctlOnly(jsonOption('binding arguments, as JSON')),
} as const;

interface BindingInput {
  readonly source: string | undefined;
  readonly destination: string | undefined;
}

/** Throws UsageError if the source or destination is missing, or the source is the default exchange. */
export function requireSourceAndDestination({ source, destination }: BindingInput): void {
  const missing = [
    ...(source === undefined ? ['--source'] : []),
    ...(destination === undefined ? ['--destination'] : []),
  ];
  if (missing.length > 0) throw new UsageError(`${missing.join(' and ')} must be given`);
  refuseDefaultExchange(source);
}

/** Every queue is bound to the default exchange by its name, and nothing else ever is. */
export function refuseDefaultExchange(source: string | undefined): void {
  if (source === '' || source === 'amq.default')
    throw new UsageError('the default exchange cannot be bound or unbound');
}

/** Arguments of set_policy and set_operator_policy. */
export const policyArguments = {
  name: text('name of the policy'),
  pattern: text('regular expression that matches queue and exchange names'),
  definition: json('policy definition, as JSON'),
};

/** The same argument as an object of its own, by which completion knows to offer fewer keys. */
export const operatorPolicyDefinition = { ...policyArguments.definition };

export const policyOptions = {
  vhost,
  priority: integer('policy priority; the highest wins', 0),
  'apply-to': withDefault(
    option('queues, exchanges or all; newer versions also classic_queues, quorum_queues, streams'),
    'all',
  ),
};

interface PolicyCommandInput {
  readonly args: { readonly name: string; readonly pattern: string; readonly definition: JsonText };
  readonly flags: { readonly vhost: string; readonly priority: number; readonly 'apply-to': string | undefined };
}

/** The common ending of both banners. */
export const policyBanner = ({ args, flags }: PolicyCommandInput): string =>
  `"${args.name}" for pattern "${args.pattern}" to "${args.definition.text}" with priority "${flags.priority}" for vhost "${flags.vhost}" ...`;

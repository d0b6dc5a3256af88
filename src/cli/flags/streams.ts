import { UsageError } from '../../errors.js';

interface SuperStreamInput {
  readonly partitions: number | undefined;
  readonly 'binding-keys': string | undefined;
  readonly 'routing-keys': string | undefined;
  readonly 'max-length-bytes': string | undefined;
  readonly 'max-age': string | undefined;
  readonly 'stream-max-segment-size-bytes': string | undefined;
  readonly 'leader-locator': string | undefined;
  readonly 'initial-cluster-size': number | undefined;
}

/** Throws UsageError for options that no version accepts. */
export function checkSuperStream(flags: SuperStreamInput): void {
  const { partitions, 'initial-cluster-size': size } = flags;
  if (flags['binding-keys'] !== undefined && flags['routing-keys'] !== undefined)
    throw new UsageError('Specify --binding-keys only.');
  const keys = flags['binding-keys'] ?? flags['routing-keys'];
  if (partitions !== undefined && keys !== undefined)
    throw new UsageError('Specify --partitions or --binding-keys, not both.');
  if (partitions !== undefined && partitions < 1) throw new UsageError('The partition number must be greater than 0');
  if (size !== undefined && size < 1)
    throw new UsageError('Invalid value for --initial-cluster-size, the value must be positive.');
  for (const [name, pattern, example] of valueFormats) {
    const value = flags[name];
    if (value !== undefined && !pattern.test(value))
      throw new UsageError(`Invalid value for --${name}: "${value}"`, { hint: `Valid examples: ${example}.` });
  }
}

const amount = /^\d+(\.\d+)?[a-z]*$/i;
const valueFormats = [
  ['max-length-bytes', amount, '100gb, 50mb'],
  ['max-age', /^[+-]?P./, 'PT10M30S, P5DT8H'],
  ['stream-max-segment-size-bytes', amount, '100gb, 50mb'],
  // `random` and `least-leaders` exist up to 3.x.
  ['leader-locator', /^(client-local|balanced|random|least-leaders)$/, 'client-local, balanced'],
] as const;

/** Throws UsageError if --stream or --reference is missing. */
export function checkConsumer({
  stream,
  reference,
}: Readonly<Record<'stream' | 'reference', string | undefined>>): void {
  if (stream === undefined || reference === undefined)
    throw new UsageError('not enough arguments: --stream and --reference are needed');
}

import { UsageError } from '../errors.js';
import { oneOf, option, rabbitctlOnly, vhost } from './input.js';
import { jsonOption } from './topology-input.js';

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

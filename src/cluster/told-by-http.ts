import { isProperties, type Properties, type Term } from '../format/term.js';

/**
 * True if the arguments from HTTP are certain to match rabbitmqctl's output. HTTP sorts the keys, while the broker does
 * so only for queues in RabbitMQ 4 (`sorted`). A number with a fraction, even `.0`, may be a float or a decimal.
 */
export const isExactOverHttp = (fields: Properties, sorted: boolean): boolean =>
  (sorted || Object.keys(fields).length < 2) && Object.values(fields).every(isExactValue);

function isExactValue(value: Term): boolean {
  if (typeof value === 'number') return Number.isInteger(value);
  if (Array.isArray(value)) return value.every(isExactValue);
  return isProperties(value) ? isExactOverHttp(value, false) : typeof value === 'string' || typeof value === 'boolean';
}

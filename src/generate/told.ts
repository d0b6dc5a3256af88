import { DataError } from '../errors.js';

/**
 * Validates an address from a node's response or name. It goes into files that root loads, so characters that could end
 * a line or directive are refused. Throws DataError.
 */
export function validateAddress(node: string, address: unknown): string {
  if (typeof address === 'string' && /^[A-Za-z0-9._:%-]+$/.test(address)) return address;
  throw invalidListenerError(node, 'address', address);
}

/** Validates a port from a node's response. Throws DataError. */
export function validatePort(node: string, port: unknown): number {
  if (Number.isInteger(port) && Number(port) >= 1 && Number(port) <= 65_535) return Number(port);
  throw invalidListenerError(node, 'port', port);
}

const invalidListenerError = (node: string, field: string, value: unknown): DataError =>
  new DataError(`${node} reports an invalid listener ${field}: ${JSON.stringify(value)}`, {
    node,
    hint: 'RabbitMQ never reports such a value: check which server answers at the HTTP API address. Nothing was generated.',
  });

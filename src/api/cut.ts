import { ApiUnavailable } from './errors.js';

/**
 * True if the connection closed before the response arrived. RabbitMQ's HTTP server closes it when a request takes a
 * minute (Cowboy's `idle_timeout`; management.tcp.idle_timeout).
 */
export const isConnectionLost = (error: unknown): error is ApiUnavailable =>
  error instanceof ApiUnavailable && error.why === 'cut';

import { DataError } from '../errors.js';
import { hasFeature } from './capabilities.js';

/** rabbitmqctl's error for a missing queue in the given version. */
export const noSuchQueue = (queue: string, vhost: string, rabbitmq: string): DataError =>
  new DataError(`queue '${queue}' was not found in virtual host '${vhost}'`, {
    exitCode: hasFeature(rabbitmq, 'not_found_is_data_error') ? 65 : 69,
  });

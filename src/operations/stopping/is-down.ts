import type { BrokerProbe } from '../../ssh/broker-service.js';

/** Whether the probe shows a stopped service and no broker process. */
export const isDown = ({ service, processes }: BrokerProbe): boolean =>
  (service === 'inactive' || service === 'failed') && processes === 0;

/** Whether a stop may be skipped. A custom stop command is safe to repeat, so it runs in case of doubt. */
export const isKnownDown = (probe: BrokerProbe): boolean => isDown(probe) && probe.unverified !== true;

/** Returns true if the broker is completely down, otherwise the reason. */
export function checkBrokerDown({ service, processes, registered }: BrokerProbe): true | string {
  if (service !== 'inactive' && service !== 'failed') return `its service is ${service}`;
  if (processes > 0) return `${processes} of its processes ${processes === 1 ? 'is' : 'are'} still running`;
  return registered ? 'it is still registered with epmd' : true;
}

export const unverifiedMessage =
  'cannot check whether its broker runs: its machine does not show it, and neither HTTP nor the node tool reports on it';

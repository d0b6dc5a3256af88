import type { BrokerProbe } from '../../ssh/broker-service.js';

/** Whether the probe shows a stopped service and no broker process. */
export const isDown = ({ service, processes }: BrokerProbe): boolean =>
  (service === 'inactive' || service === 'failed') && processes === 0;

/** Returns true if the broker is completely down, otherwise the reason. */
export function checkBrokerDown({ service, processes, registered }: BrokerProbe): true | string {
  if (service !== 'inactive' && service !== 'failed') return `its service is ${service}`;
  if (processes > 0) return `${processes} of its processes ${processes === 1 ? 'is' : 'are'} still running`;
  return registered ? 'it is still registered with epmd' : true;
}

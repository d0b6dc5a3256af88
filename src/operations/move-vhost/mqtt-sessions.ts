// The subscription of an MQTT 5 session is a binding with its options as arguments. HTTP cannot copy these: before 4.1
// it omits them, and the plugin crashes on such a copy. Later it changes their types, so no client could unsubscribe.
// To a binding without arguments, the plugin adds the default options itself.

import { asRecord } from '../../api/shapes.ts';
import type { Binding } from '../../api/topology.ts';

export const isSessionQueue = (name: unknown): boolean => String(name).startsWith('mqtt-subscription-');

/** On a broker that shows the options, true for a copy that HTTP has made without them. */
export const lacksOptions = ({ destination, arguments: args }: Binding): boolean =>
  isSessionQueue(destination) &&
  args?.['x-binding-key'] !== undefined &&
  args['x-mqtt-subscription-opts'] === undefined;

/** Returns a binding in a form that works on any broker. `losesOptions` marks one whose options may not be the default. */
export function portableBinding(binding: Binding): Binding {
  if (!isSessionQueue(binding.destination) || binding.arguments?.['x-binding-key'] === undefined) return binding;
  const options = binding.arguments['x-mqtt-subscription-opts'];
  const { id, 'no-local': noLocal, 'retain-as-published': keepsRetain } = asRecord(options);
  return { ...binding, arguments: {}, losesOptions: options === undefined || Boolean(id || noLocal || keepsRetain) };
}

// The subscription of an MQTT 5 session is a binding with its options as arguments. If a binding has arguments but not
// the options, the plugin crashes the connection. To one without arguments, it adds the default options itself.

import { asRecord } from '../../api/shapes.js';
import type { Binding } from '../../api/topology.js';
import { hasFeature } from '../../versions/capabilities.js';

export const isSessionQueue = (name: unknown): boolean => String(name).startsWith('mqtt-subscription-');

/** Returns a binding in the form that works on a broker of this version. */
export function portableBinding(binding: Binding, version: string): Binding {
  if (!isSessionQueue(binding.destination) || binding.arguments?.['x-binding-key'] === undefined) return binding;
  const options = binding.arguments['x-mqtt-subscription-opts'];
  const { id, 'no-local': noLocal, 'retain-as-published': keepsRetain } = asRecord(options);
  const isDefault = options !== undefined && id === undefined && !noLocal && !keepsRetain;
  if (options !== undefined && !isDefault && hasFeature(version, 'mqtt_options_in_binding_table')) return binding;
  return { ...binding, arguments: {}, losesOptions: !isDefault };
}

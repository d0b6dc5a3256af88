import { builtIn } from './node-settings.js';
import type { Settings } from './settings.js';

/**
 * Explains how to name a remote cluster, for a user whose command went to this machine by default. `typedNode` is the
 * value of -n or RABBITCTL_NODE. Returns undefined if the user chose the target.
 */
export function targetHint({ entry, config, nodes }: Settings, typedNode: string | undefined): string | undefined {
  if (entry !== undefined) return undefined;
  const { value: name, origin } = nodes[0].name;
  if (origin === builtIn(name).origin) {
    const ways = config.value === undefined ? '-n rabbit@HOST' : '-C CLUSTER, -n rabbit@HOST';
    return `No cluster is named, so this machine was asked. Use ${ways} or --url URL.`;
  }
  // As in rabbitmqctl, a name without @ is a node on this machine.
  if (typedNode === undefined || typedNode === 'rabbit' || !name?.startsWith(`${typedNode}@`)) return undefined;
  return `${typedNode} is taken as ${name}. Did you mean -n rabbit@${typedNode}?`;
}

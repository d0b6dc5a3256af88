import type { Node } from '../cluster/cluster.js';
import { hostOf } from '../config/node-name.js';
import type { Passed } from '../format/result.js';
import type { RunOptions } from '../ssh/host.js';

/** Runs a node tool and passes its output through. Loads the SSH code on start. */
export function passedTool(node: Node, tool: string, argv: readonly string[], options: RunOptions): Passed {
  return {
    kind: 'passed',
    start: async (sink) => {
      const { passTool } = await import('../ssh/rabbitmqctl.js');
      // The tool rejects a fully qualified host name without --longnames.
      const longnames = hostOf(node.name).includes('.') ? ['--longnames'] : [];
      const passed = passTool(node.host, tool, [...longnames, ...argv], {
        ...options,
        ...(node.sudo === undefined ? {} : { sudo: node.sudo }),
      });
      return passed.start(sink);
    },
  };
}

import type { Node } from '../cluster/cluster.js';
import type { PassThroughResult } from '../format/result.js';
import type { RunOptions } from '../ssh/host.js';

/** Runs a node tool and passes its output through. Loads the SSH code on start. */
export function passThroughTool(
  node: Node,
  tool: string,
  argv: readonly string[],
  options: RunOptions,
): PassThroughResult {
  return {
    kind: 'passed',
    start: async (sink) => {
      const { streamTool } = await import('../cluster/tool-call.js');
      return streamTool(node, tool, argv, options).start(sink);
    },
  };
}

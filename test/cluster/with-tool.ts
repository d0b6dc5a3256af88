import type { Node } from '../../src/cluster/cluster.js';
import { callTool } from '../../src/cluster/tool-call.js';

/** Gives a fake node the real `tool()`, which runs on the fake's `host`. */
export const withTool = <Fake extends object>(fake: Fake): Fake & Pick<Node, 'tool'> => Object.assign(fake, { tool });

function tool(this: Node, ...call: Parameters<Node['tool']>) {
  return callTool(this, ...call);
}

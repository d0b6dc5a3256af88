import type { Node } from '../../src/cluster/cluster.ts';
import { callTool } from '../../src/cluster/tool-call.ts';
import type { Host } from '../../src/ssh/host.ts';

/** Gives a fake node the real `tool()`, which runs on the fake's `host`. That host has no erl_call. */
export const withTool = <Fake extends object>(fake: Fake): Fake & Pick<Node, 'tool'> => Object.assign(fake, { tool });

function tool(this: Node, ...call: Parameters<Node['tool']>) {
  const { name, localTools, sudo, host } = this;
  const run: Host['run'] = async (argv, options) =>
    argv[5] === 'erl_call' ? { stdout: '', stderr: '', code: 1, seconds: 0 } : host.run(argv, options);
  return callTool({ name, localTools, sudo, host: { ...host, run } }, ...call);
}

import { CliError, Interrupted } from '../errors.js';
import type { Host } from '../ssh/host.js';

/**
 * Chooses where a node tool runs if this machine has the tools too: on the node's machine, or here if the SSH login
 * fails and `pings` shows that the cookie is accepted. Throws the error of the login if neither works.
 */
export async function chooseToolHost(own: Host, local: Host, pings: (host: Host) => Promise<boolean>): Promise<Host> {
  try {
    await own.run(['true']);
    return own;
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    if (await pings(local).catch(() => false)) return local;
    throw error;
  }
}

/** True if the call reads or changes files or processes on the machine where the tool runs. */
export const actsOnOwnMachine = (tool: string, words: readonly string[]): boolean =>
  tool === 'rabbitmq-plugins' || words.some((word) => machineWords.has(word));

const machineWords: ReadonlySet<string> = new Set([
  ...['--offline', 'force_boot', 'rename_cluster_node', 'update_cluster_nodes', 'hipe_compile'],
  ...['wait', 'stop', 'shutdown', 'version', 'erlang_cookie_sources', 'exec', 'eval_file'],
]);

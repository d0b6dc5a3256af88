import { CliError, Interrupted, WrongHostKey } from '../errors.ts';
import type { Host } from '../ssh/host.ts';
import type { LocalTools } from './cluster.ts';
import { cookieNotice } from './tool-notice.ts';

/**
 * Chooses where a node tool runs if this machine has the tools too: on the node's machine, or here if `pings` shows
 * that the cookie is accepted. If neither works, it throws the error of the login; but tools that come first then
 * report the silent node themselves, with the exit code that scripts expect.
 */
export async function chooseToolHost(own: Host, local: LocalTools, pings: () => Promise<boolean>): Promise<Host> {
  const ping = () => pings().catch((error: unknown) => void throwIfFinal(error));
  const early = local.first ? await ping() : undefined;
  if (early) return local.host;
  try {
    await own.run(['true']);
    return own;
  } catch (error) {
    throwIfFinal(error);
    if (early === false) return local.host;
    if (local.first || !(await ping())) throw error;
    local.note(cookieNotice(error.message));
    return local.host;
  }
}

/** A changed or revoked host key may mean that the name now leads to another machine. */
function throwIfFinal(error: unknown): asserts error is CliError {
  if (!(error instanceof CliError) || error instanceof Interrupted || error instanceof WrongHostKey) throw error;
}

/** True if the call reads or changes files or processes on the machine where the tool runs. */
export const actsOnOwnMachine = (tool: string, words: readonly string[]): boolean =>
  tool === 'rabbitmq-plugins' || words.some((word) => machineWords.has(word));

const machineWords: ReadonlySet<string> = new Set([
  ...['--offline', 'force_boot', 'rename_cluster_node', 'update_cluster_nodes', 'hipe_compile'],
  ...['wait', 'stop', 'shutdown', 'version', 'erlang_cookie_sources', 'exec', 'eval_file'],
]);

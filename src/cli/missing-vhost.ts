import { stripVTControlCharacters } from 'node:util';
import { visibleVhosts } from '../cluster/visibility.js';
import { CliError, Interrupted } from '../errors.js';
import { visible } from '../format/visible.js';
import { commandToType } from '../text/advice.js';
import { nearest } from '../text/nearest.js';
import { vhostsByTool } from './all-vhosts.js';
import type { CommandInstance } from './command.js';
import type { SharedState } from './create-context.js';
import type { Invocation } from './invocation.js';

/**
 * Warns if an empty list belongs to a virtual host that does not exist, which rabbitmqctl reports as a success. Asks
 * over the transport of the list, because the other may hang or prompt. A failure of this check is only a warning.
 */
export async function warnIfVhostMissing(
  instance: CommandInstance,
  { input, cluster, terminal }: Invocation,
  tool: SharedState['toolAnswer'],
): Promise<void> {
  const vhost = String(input.flags.vhost);
  // A second call starts another Erlang VM, so this skips "/", which is no typing error.
  if (tool !== undefined && (vhost === '/' || hasRows(tool.start))) return;
  const warn = (text: string) => terminal.note(visible(`Warning: ${text}`));
  try {
    const { names, onlyFor } = tool
      ? { names: await vhostsByTool(instance, tool.node) }
      : await visibleVhosts(cluster.api);
    if (names.includes(vhost)) return;
    const doubt = onlyFor === undefined ? '' : `, or user "${onlyFor}" has no access to it`;
    const meant = nearest(vhost, names);
    const next = meant === undefined ? `To list them: ${commandToType('list_vhosts')}` : `Did you mean "${meant}"?`;
    warn(`virtual host "${vhost}" does not exist${doubt}. ${next}`);
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    warn(`could not check virtual host "${vhost}": ${error.message}`);
  }
}

/** After the banner, every formatter prints an empty list as nothing, or as brackets. */
const hasRows = (output: string): boolean =>
  /[\p{L}\p{N}]/u.test(stripVTControlCharacters(output).replace(/^.*\.\.\.\r?$/gm, ''));

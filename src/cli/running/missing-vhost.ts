import { stripVTControlCharacters } from 'node:util';
import type { Node } from '../../cluster/cluster.ts';
import { queryTool } from '../../cluster/discovery.ts';
import { visibleVhosts } from '../../cluster/visibility.ts';
import { asUnknown, DataError } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { commandToType } from '../../text/advice.ts';
import { nearest } from '../../text/nearest.ts';
import type { Invocation } from '../connecting/invocation.ts';
import type { SharedState } from './create-context.ts';

/**
 * Reports if an empty list belongs to a virtual host that does not exist, which rabbitmqctl calls a success. Asks over
 * the transport of the list, because the other may hang or prompt. Throws the errors of that transport.
 */
export async function reportMissingVhost(
  { input, cluster, gaps }: Invocation,
  tool: SharedState['toolAnswer'],
): Promise<void> {
  // `askDirectly` answers only for a virtual host that exists.
  if (tool !== undefined && (tool.start === undefined || hasRows(tool.start))) return;
  const vhost = String(input.flags.vhost);
  const names = tool ? await vhostsOnNode(tool.node) : await visibleVhosts(cluster.api);
  if (names.includes(vhost)) return;
  const meant = nearest(vhost, names);
  const hint = meant === undefined ? `To list them: ${commandToType('list_vhosts')}` : `Did you mean "${meant}"?`;
  gaps.report(new DataError(`Virtual host '${vhost}' does not exist`, { hint: visible(hint) }));
}

/** `eval` usually needs no second Erlang VM, but sudoers may allow only the lists. */
async function vhostsOnNode(node: Node): Promise<readonly string[]> {
  const expression = 'io:put_chars([["vhost ", base64:encode(N), "\\n"] || N <- rabbit_vhost:list_names()]).';
  const quick = await node.tool('rabbitmqctl', ['eval', expression], { quiet: true }).catch(asUnknown);
  if (quick?.code === 0)
    return [...quick.stdout.matchAll(/^vhost (\S*)$/gm)].map(([, name = '']) => Buffer.from(name, 'base64').toString());
  const listed = await queryTool(node, 'rabbitmqctl', 'list_vhosts');
  return (listed as readonly { readonly name: string }[]).map(({ name }) => name);
}

/** After the banner, every formatter prints an empty list as nothing, or as brackets. */
const hasRows = (output: string): boolean =>
  /[\p{L}\p{N}]/u.test(stripVTControlCharacters(output).replace(/^.*\.\.\.\r?$/gm, ''));

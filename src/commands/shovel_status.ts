import { formatLastChanged, listShovels, type Shovel } from '../api/links.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { fallBackIfPluginDisabled } from '../cluster/fallback.ts';
import { closedVhostsGap, hiddenVhostsGap, reportHidden, vhostsOfHiddenShovels } from '../cluster/visibility.ts';
import { NotOverHttp } from '../errors.ts';
import type { Properties, Term } from '../format/erlang/term.ts';
import type { Result } from '../format/result.ts';
import { mapsAsRows } from '../lists/rows-over-http.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class ShovelStatus extends BaseCommand<typeof ShovelStatus> {
  static override readonly section = 'plugin';
  static override summary = 'Shows the shovels running on the node; since 3.13.2, on all nodes';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring', plugin: 'rabbitmq_shovel' };
  static override readonly partialAnswer = 'with-one-url';
  static override readonly target = 'node';
  static override allNodes = true;
  static override repeatable = true;
  static override readonly formatter = 'table';
  static override examples = ['rabbitctl -n rabbit@mq1 shovel_status'];

  override banner(): Banner {
    return `Shovel status on node ${this.node.name}`;
  }

  async run(): Promise<Result> {
    const { node } = this.context;
    const all = await fallBackIfPluginDisabled('rabbitmq_shovel_management', listShovels(node.api));
    const { rabbitmq } = await this.version();
    const shovels = hasFeature(rabbitmq, 'shovel_status_of_cluster')
      ? all
      : all.filter((shovel) => shovel.node === node.name);
    const result = await mapsAsRows(
      shovels.map((shovel) => shovelFields(shovel, rabbitmq)),
      this.context,
      { toolWorks: !hasFeature(rabbitmq, 'shovel_status_of_tool_is_empty') },
    );
    const { api } = node;
    const gap = (await hiddenVhostsGap(api)) ?? (await closedVhostsGap(api, await vhostsOfHiddenShovels(api, all)));
    reportHidden(this.context, shovels.length, gap);
    return result;
  }
}

/**
 * Returns a shovel's fields as this version's shovel_status prints them; the keys depend on its state. Throws
 * NotOverHttp for a field with no known mapping.
 */
function shovelFields(shovel: Shovel, rabbitmq: string): Properties {
  const fields: Record<string, Term> = { termination_reason: '', ...emptyEndpointFields(shovel, rabbitmq) };
  for (const [field, value] of Object.entries(shovel)) {
    const name = shovelFieldNames[field];
    if (name === undefined) throw new NotOverHttp(`the node tool's name for the field ${field} is unknown`);
    if (name === null) continue;
    if (name === 'last_changed') fields[name] = formatLastChanged(String(value));
    else fields[name] = typeof value === 'number' ? value : String(value);
  }
  return Object.fromEntries(Object.entries(fields).toSorted(([one], [other]) => (one < other ? -1 : 1)));
}

/** Returns the empty fields that HTTP omits for a shovel that is not running. */
function emptyEndpointFields({ state }: Shovel, rabbitmq: string): Properties {
  if (state !== 'starting' && state !== 'terminated') return {};
  const protocols = state === 'starting' && hasFeature(rabbitmq, 'protocols_of_starting_shovel');
  return { source: '', destination: '', ...(protocols && { source_protocol: '', destination_protocol: '' }) };
}

/** Maps HTTP field names to rabbitmqctl's; null marks HTTP-only fields. */
const shovelFieldNames: Readonly<Record<string, string | null>> = {
  name: 'name',
  vhost: 'vhost',
  type: 'type',
  state: 'state',
  timestamp: 'last_changed',
  reason: 'termination_reason',
  node: null,
  blocked_status: null,
  ...Object.fromEntries(
    ['uri', 'protocol', 'address', 'queue', 'exchange', 'exchange_key'].flatMap((suffix) => [
      [`src_${suffix}`, suffix === 'uri' ? 'source' : `source_${suffix}`],
      [`dest_${suffix}`, suffix === 'uri' ? 'destination' : `destination_${suffix}`],
    ]),
  ),
  // Message counts, since 4.1.
  remaining: 'remaining',
  remaining_unacked: 'remaining_unacked',
  pending: 'pending',
  forwarded: 'forwarded',
};

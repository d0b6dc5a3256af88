import { printJson } from '../api/json.ts';
import { askNode } from '../cluster/ask-node.ts';
import type { Node } from '../cluster/cluster.ts';
import { CheckFailed } from '../errors.ts';
import { shownName } from '../format/visible.ts';
import { type Envelope, predictableTypes } from '../queues/rules/routes.ts';
import type { Routed, Step } from '../queues/rules/trace-route.ts';

/** These change nothing when they route, and answer alike each time. `x-recent-history` would store the message. */
const pureTypes = [...predictableTypes, 'x-consistent-hash', 'x-modulus-hash', 'x-federation-upstream'];

/** Asks a node where it would route a message, without delivering it. Throws CheckFailed and the errors of `askNode`. */
export async function askRouter(
  node: Node,
  vhost: string,
  { exchange, routingKey, headers }: Envelope,
  limits: { readonly timeout: number; readonly signal: AbortSignal },
): Promise<Routed> {
  const input = Buffer.from(printJson([vhost, exchange, routingKey, headers, pureTypes])).toString('base64');
  const source = { file: 'describe/scripts/route.erl', expression: `Route(base64:decode(<<"${input}">>))` };
  const answer = await askNode(node, { command: 'route', ...source, ...limits, mayStartVm: true });
  if (answer?.term === 'refused') throw new CheckFailed('it leads to an exchange that may have side effects');
  if (!Array.isArray(answer?.term)) throw new CheckFailed(`${node.name} did not evaluate the question`);
  const rows = answer.term as readonly (readonly [string, readonly (readonly [string, string])[]])[];
  return new Map(
    rows.map(([name, targets]) => [name, targets.map(([kind, to]) => ({ destination_type: kind, destination: to }))]),
  );
}

/** Says why the router must not be asked about this route, or would mislead. */
export function whyNotAsked(steps: readonly Step[]): string | undefined {
  if (steps[0]?.name === '') return 'the default exchange has no bindings that could fail';
  for (const { name, found } of steps) {
    if (found === undefined) continue;
    const exchange = `exchange ${shownName(name)}`;
    if (/^x-(local-)?random$/.test(found.type)) return `${exchange} chooses at random`;
    if (!pureTypes.includes(found.type)) return `routing through ${exchange} (${found.type}) may have side effects`;
    if (!predictableTypes.includes(found.type) && found.record.arguments?.['hash-property'] !== undefined)
      return `${exchange} routes by a property of the message`;
  }
  return undefined;
}

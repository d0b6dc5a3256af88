// A federation link declares an exchange in its upstream virtual host, and replaces it each time it starts. An import
// restarts the links, so it can neither restore these exchanges nor bind to them.

import { type Fields, rewriteList } from '../api/definitions.ts';
import { asRecord } from '../api/shapes.ts';
import { utf8Chunks } from '../text/text-input.ts';
import type { DefinedObjects } from './defined-objects.ts';
import type { DefinitionsSource } from './read-definitions.ts';

/** True for the exchange of a link, for its bindings, and for its queue, which is briefly absent while the link restarts. */
export function belongsToLink(kind: string, record: Fields): boolean {
  if (kind === 'queues') return asRecord(record.arguments)['x-internal-purpose'] === 'federation';
  return kind === 'exchanges' ? isLinkExchange(record) : kind === 'bindings' && isLinkBinding(record);
}

/** True if the definitions have the exchange of a link, or a binding of one. */
export function hasLinkExchanges(objects: DefinedObjects): boolean {
  for (const { record } of objects.ofKind('exchanges')) if (isLinkExchange(record)) return true;
  for (const { record } of objects.ofKind('bindings')) if (isLinkBinding(record)) return true;
  return false;
}

/** Omits the exchanges of links and their bindings. Holds the list of bindings in memory while it reads. */
export function withoutLinkExchanges(source: DefinitionsSource): DefinitionsSource {
  const withoutExchanges = () =>
    rewriteList(utf8Chunks(source.chunks(), source), 'exchanges', (all) => all.filter((one) => !isLinkExchange(one)));
  const chunks = () => rewriteList(withoutExchanges(), 'bindings', (all) => all.filter((one) => !isLinkBinding(one)));
  return { name: source.name, chunks };
}

const isLinkExchange = ({ type }: Fields): boolean => type === 'x-federation-upstream';

/** Only the name shows this, because an export can have the binding without the exchange. */
const isLinkBinding = ({ source, destination, destination_type }: Fields): boolean =>
  isLinkName(source) || (destination_type === 'exchange' && isLinkName(destination));

const isLinkName = (name: unknown): boolean => /^federation: .* -> .* [AB]$/s.test(String(name));

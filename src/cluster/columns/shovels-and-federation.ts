import type { FederationLink, Shovel } from '../../api/links.js';
import { NotOverHttp } from '../../errors.js';
import { parseErlang } from '../../format/erlang/parse.js';
import { printErlang } from '../../format/erlang/print.js';
import { Atom, Dictionary, type Properties, type Term } from '../../format/erlang/term.js';
import { hasFeature } from '../capabilities.js';

/**
 * Returns a shovel's fields as this version's shovel_status prints them; the keys depend on its state. Throws
 * NotOverHttp for a field with no known mapping.
 */
export function shovelFields(shovel: Shovel, rabbitmq: string): Properties {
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
  ...{ name: 'name', vhost: 'vhost', type: 'type', state: 'state', timestamp: 'last_changed' },
  ...{ reason: 'termination_reason', node: null, blocked_status: null },
  ...Object.fromEntries(
    ['uri', 'protocol', 'address', 'queue', 'exchange', 'exchange_key'].flatMap((suffix) => [
      [`src_${suffix}`, suffix === 'uri' ? 'source' : `source_${suffix}`],
      [`dest_${suffix}`, suffix === 'uri' ? 'destination' : `destination_${suffix}`],
    ]),
  ),
  // Message counts, since 4.1.
  ...{ remaining: 'remaining', remaining_unacked: 'remaining_unacked', pending: 'pending', forwarded: 'forwarded' },
};

/** Returns a link's fields as federation_status prints them. Queue links include the consumer tag. */
export function federationLinkFields(link: FederationLink): Properties {
  const fieldNames = link.consumer_tag === undefined ? linkKeys : [...linkKeys, 'consumer_tag'];
  return Object.fromEntries(fieldNames.toSorted().map((key) => [key, linkField(link, key)]));
}

/**
 * Prints links in rabbitmqctl's default format, for Erlang versions with sorted maps. Throws NotOverHttp if a link's
 * error is not a valid term.
 */
export const formatFederationLinks = (links: readonly FederationLink[], erlang: string): string =>
  printErlang(links.map(linkTerm), { otp: Number.parseInt(erlang, 10) });

function linkTerm(link: FederationLink): Term {
  const entries = Object.keys(federationLinkFields(link)).map((key) => {
    const value = linkField(link, key);
    return [
      new Atom(key),
      ['status', 'type'].includes(key) ? new Atom(value) : key === 'error' ? parseErrorTerm(value) : value,
    ];
  });
  return new Dictionary(entries as [Term, Term][]);
}

/** HTTP returns the error as a printed Erlang term. */
function parseErrorTerm(text: string): Term {
  if (text === '') return text;
  try {
    return parseErlang(text);
  } catch (cause) {
    throw new NotOverHttp('HTTP does not report the link’s error as an Erlang term', { cause });
  }
}

const linkField = (link: FederationLink, key: string): string =>
  key === 'last_changed' ? formatLastChanged(String(link.timestamp ?? '')) : String(link[key] ?? '');

const linkKeys = [
  ...['id', 'status', 'type', 'vhost', 'upstream', 'uri', 'exchange', 'upstream_exchange', 'queue', 'upstream_queue'],
  ...['local_connection', 'last_changed', 'error'],
];

/**
 * Formats a shovel's or link's timestamp like rabbitmqctl: `2026-11-28 04:30:02`. HTTP omits the hour's leading zero
 * (`~w` in rabbit_mgmt_format, `~2..0B` in the CLI plugins).
 */
export const formatLastChanged = (timestamp: string): string => timestamp.replace(/ (\d):/, ' 0$1:');

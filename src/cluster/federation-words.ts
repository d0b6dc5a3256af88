import type { FederationLink } from '../api/federation-links.js';
import { NotOverHttp } from '../errors.js';
import { parseErlang } from '../format/erlang-parse.js';
import { printErlang } from '../format/erlang-text.js';
import { Atom, Dictionary, type Properties, type Term } from '../format/term.js';
import { formatLastChanged } from './last-changed.js';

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

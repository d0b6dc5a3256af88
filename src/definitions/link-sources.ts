import { unescape as percentDecode } from 'node:querystring';
import type { Fields } from '../api/definitions.ts';
import { asRecord } from '../api/shapes.ts';

/** One place from which a shovel or a federation upstream takes messages. */
export interface LinkSource {
  /** `shovel "fetch" in virtual host "shop"`. */
  readonly link: string;
  /** `queue "inbox" at amqp://mq1/shop`, without the login and the query, which can both have a password. */
  readonly text: string;
  /** `direct` if the link stays inside its broker. Undefined if its URI cannot be read. */
  readonly server?: 'direct' | { readonly host: string; readonly port: number };
  readonly vhost?: string;
}

/** Returns a source for each URI of a parameter. A shovel that reads an exchange gets only copies, and so has none. */
export function sourcesOf({ component, vhost, name, value }: Fields): readonly LinkSource[] {
  const settings = asRecord(value);
  const isShovel = component === 'shovel' && settings['src-exchange'] === undefined;
  if (!isShovel && component !== 'federation-upstream') return [];
  const link = `${isShovel ? 'shovel' : 'upstream'} "${name}" in virtual host "${vhost}"`;
  const kind = ['queue', 'address'].find((one) => settings[`src-${one}`] !== undefined);
  const source = kind === undefined ? '' : `${kind} "${settings[`src-${kind}`]}" at `;
  return [settings[isShovel ? 'src-uri' : 'uri'] ?? []].flat().map((uri) => {
    const [, scheme, host = '', port, path, query = ''] = uriPattern.exec(String(uri)) ?? [];
    if (scheme === undefined) return { link, text: `${source}its URI` };
    // AMQP 1.0 has the virtual host in the query.
    const inQuery = /[?&]hostname=vhost:([^&]*)/.exec(percentDecode(query))?.[1];
    const isDirect = host === '' || settings['src-protocol'] === 'local';
    return {
      link,
      text: `${source}${scheme}://${host}${port ? `:${port}` : ''}${path ?? (inQuery ? `/${inQuery}` : '')}`,
      server: isDirect
        ? 'direct'
        : { host: host.toLowerCase(), port: Number(port ?? (/s/i.test(scheme) ? 5671 : 5672)) },
      vhost: inQuery ?? (path === undefined ? (isShovel ? '/' : String(vhost)) : percentDecode(path.slice(1))),
    };
  });
}

const uriPattern = /^(amqps?):\/\/(?:[^?]*@)?(\[[^\]]*\]|[^:/?@]*)(?::(\d+))?(\/[^?@]*)?(\?[^@]*)?$/i;

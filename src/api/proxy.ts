import { ConfigError } from '../errors.ts';
import { hideLogin } from '../text/hide-secrets.ts';
import { type Endpoint, endpointFromUrl, hostAndPort } from './api-settings.ts';
import { basicAuthHeader } from './authorization.ts';
import { ProxyFailed } from './errors.ts';

/** An HTTP forward proxy. */
export interface HttpProxy {
  readonly endpoint: Endpoint;
  /** The Proxy-Authorization header. */
  readonly authorization: string | undefined;
}

/** Parses `http://user:password@proxy:3128`. Throws ConfigError, whose message never includes the password. */
export function parseProxy(text: string): HttpProxy {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  // With an unescaped / in the password, the text before it would parse as host and port, and the rest as a path.
  const hasUnescapedDelimiter = /[/?#].*@/s.test(text.replace(/^[a-z][a-z0-9+.-]*:\/\//i, ''));
  if (url === undefined || hasUnescapedDelimiter || (url.protocol !== 'http:' && url.protocol !== 'https:')) {
    throw new ConfigError(`"${hideLogin(text)}" is not the URL of an HTTP proxy`, {
      hint: hasUnescapedDelimiter
        ? 'in the user name and password, write / as %2F, ? as %3F and # as %23'
        : 'use a URL such as http://proxy:3128; SOCKS is not supported, but --tunnel connects through SSH',
    });
  }
  return {
    endpoint: endpointFromUrl(url),
    authorization:
      url.username === '' ? undefined : basicAuthHeader(percentDecode(url.username), percentDecode(url.password)),
  };
}

/** Decodes like curl: a percent sign that starts no valid escape is literal. */
const percentDecode = (text: string): string =>
  text.replace(/(?:%[0-9a-f]{2})+/gi, (escapes) => {
    try {
      return decodeURIComponent(escapes);
    } catch {
      return escapes;
    }
  });

/** The error for a proxy that requires authentication (407). */
export function proxyAuthError(proxy: string): ProxyFailed {
  return new ProxyFailed('unreachable', `the proxy ${proxy} requires credentials, or refused the ones given`, {
    reached: false,
    hint: 'put the user name and password in the proxy URL: http://USER:PASSWORD@PROXY:PORT',
  });
}

/** The error for a proxy that cannot be reached itself. */
export function proxyUnreachableError(proxy: Endpoint, target: Endpoint, cause: unknown): ProxyFailed {
  const reason =
    cause instanceof Error ? cause.message || String((cause as NodeJS.ErrnoException).code) : String(cause);
  return new ProxyFailed('unreachable', `no connection to the proxy ${hostAndPort(proxy)}: ${reason}`, {
    reached: false,
    hint: bypassHint(target.host),
    cause,
  });
}

/** The error for a proxy that refuses CONNECT; `status` is undefined when its answer is not HTTP. */
export function proxyRefusedError(proxy: Endpoint, where: string, status: number | undefined): ProxyFailed {
  if (status === 407) return proxyAuthError(hostAndPort(proxy));
  const reason = status === undefined ? 'it does not speak HTTP' : `HTTP ${status}`;
  return new ProxyFailed('unreachable', `the proxy ${hostAndPort(proxy)} did not connect to ${where}: ${reason}`, {
    reached: false,
    hint: bypassHint(where.replace(/:\d+$/, '')),
  });
}

/**
 * The error for a page that the proxy wrote in answer to a plain HTTP request. After a 5xx, the proxy may have passed
 * the request on.
 */
export function proxyAnswerError(proxy: Endpoint, target: Endpoint, status: number, excerpt: string): ProxyFailed {
  const message = `the proxy ${hostAndPort(proxy)} answered instead of ${hostAndPort(target)}: HTTP ${status}${excerpt && `, ${excerpt}`}`;
  const reached = status >= 500;
  return new ProxyFailed(reached ? 'server' : 'unreachable', message, { reached, hint: bypassHint(target.host) });
}

/** Names the variable or the place in the config file that chose the proxy. NO_PROXY does not override the file. */
export function withProxyOrigin(error: ProxyFailed, origin: string): ProxyFailed {
  const variable = /^environment (\w+_proxy)$/i.exec(origin)?.[1];
  const message = error.message.replace(/the proxy \S+?(?=:? )/, (proxy) => `${proxy} (${variable ?? origin})`);
  const hint = variable ? error.hint : error.hint?.replace(/NO_PROXY=\S+/, 'proxy = "none"');
  return new ProxyFailed(error.why, message, { reached: error.reached, cause: error.cause, ...(hint && { hint }) });
}

const bypassHint = (host: string): string => `to bypass the proxy, set NO_PROXY=${host} or use --tunnel`;

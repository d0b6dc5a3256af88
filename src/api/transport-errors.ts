import { CliError } from '../errors.js';
import type { HttpConnectionSettings } from './api-settings.js';
import { tlsProblem } from './connection-errors.js';
import { type Endpoint, hostAndPort } from './endpoint.js';
import { ApiUnavailable } from './errors.js';

/** Explains a request that connected but got no response. It may still have taken effect. */
export function explainRequestError(error: unknown, endpoint: Endpoint, settings: HttpConnectionSettings): Error {
  if (error instanceof CliError) return error;
  const where = hostAndPort(endpoint);
  const { code, name, message, data } = (error ?? {}) as Record<string, unknown>;
  const codeText = typeof code === 'string' ? code : '';
  if (codeText === 'UND_ERR_HEADERS_OVERFLOW') return tooManyHeaders(error, endpoint);
  // undici reports any malformed header after Content-Length as a length mismatch.
  if (name === 'HTTPParserError' || codeText === 'UND_ERR_RES_CONTENT_LENGTH_MISMATCH') {
    return notHttpError(typeof data === 'string' ? data : '', endpoint);
  }
  if (codeText === 'UND_ERR_SOCKET' && message === 'bad response') {
    return new ApiUnavailable('cut', `${where} sent an unsolicited response, such as 100 Continue`, {
      reached: true,
      hint: 'check the proxy or load balancer in front of the node',
      cause: error,
    });
  }
  if (/SSL|TLS/.test(codeText)) {
    const { text, hint } = tlsProblem(error, endpoint, settings);
    return new ApiUnavailable('tls', text, { reached: true, hint, cause: error });
  }
  // With TLS 1.3, a server reports a missing client certificate after the handshake, if at all.
  const certificate =
    settings.cert === undefined
      ? 'if it asks for a client certificate: cert = "cert.pem" and key = "key.pem"'
      : `or it refused the client certificate ${settings.cert}`;
  const suggestion = endpoint.secure ? certificate : `if the port speaks TLS: url = "https://${where}"`;
  return new ApiUnavailable('cut', `${where} closed the connection before it answered`, {
    reached: true,
    hint: `the node may have just stopped; ${suggestion}`,
    cause: error,
  });
}

/** Explains a failure after the status arrived: a broken connection or a truncated compressed stream. */
export function explainBodyError(error: unknown, endpoint: Endpoint): Error {
  if (error instanceof CliError) return error;
  return truncatedError(endpoint, error);
}

export function truncatedError(endpoint: Endpoint, cause?: unknown): ApiUnavailable {
  return new ApiUnavailable('cut', `the response from ${hostAndPort(endpoint)} was truncated`, {
    reached: true,
    hint: 'the node stopped, or the connection was dropped: try again',
    cause,
  });
}

/** Returns the start of a response for a message: one line, without control characters. */
export function responseExcerpt(text: string): string {
  const line = text
    .slice(0, 400)
    .replace(/[\s\p{Cc}\ufffd]+/gu, ' ')
    .trim();
  return line.length > 80 ? `${line.slice(0, 80)}…` : line;
}

/** The error for a server that sent `text` instead of an HTTP answer. */
export function notHttpError(text: string, endpoint: Endpoint): ApiUnavailable {
  const where = hostAndPort(endpoint);
  // No cause: undici's error holds the received bytes, and a server may echo the login.
  const facts = { reached: true };
  if (text.startsWith(tlsAlert)) {
    return new ApiUnavailable('not-management', `${where} speaks TLS, not plain HTTP`, {
      ...facts,
      hint: `url = "https://${where}"`,
    });
  }
  const excerpt = responseExcerpt(text);
  return new ApiUnavailable('not-management', `${where} does not speak HTTP${excerpt && `; it sent: ${excerpt}`}`, {
    ...facts,
    hint: 'the management port is 15672, or 15671 with TLS, unless the node is configured otherwise',
  });
}

function tooManyHeaders(cause: unknown, endpoint: Endpoint): ApiUnavailable {
  return new ApiUnavailable('not-management', `${hostAndPort(endpoint)} sent more than 16 KiB of headers`, {
    reached: true,
    hint: 'RabbitMQ sends only a few: check the URL, and whether a proxy adds headers',
    cause,
  });
}

/** The first byte of a TLS record that holds an alert. */
const tlsAlert = '\u0015';

/** Returns the error for a non-JSON body. An unclosed object or array counts as truncated. */
export function notJsonError(endpoint: Endpoint, text: string, request: string): ApiUnavailable {
  const [first, last] = [text.at(0), text.at(-1)];
  if ((first === '{' && last !== '}') || (first === '[' && last !== ']')) return truncatedError(endpoint);
  return new ApiUnavailable(
    'not-json',
    `${endpoint.origin}${endpoint.prefix} does not look like RabbitMQ's management API: it answers ${request} with ${responseExcerpt(text) || 'nothing'}`,
    { reached: true, hint: 'check the URL, including its path prefix' },
  );
}

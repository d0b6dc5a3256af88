import { CliError } from '../errors.ts';
import { localFailure } from '../system/local-failure.ts';
import { commandOnMachine, usesContainers } from '../text/advice.ts';
import { type Endpoint, type HttpConnectionSettings, hostAndPort } from './api-settings.ts';
import { ApiUnavailable, type UnavailableReason } from './errors.ts';

/** Explains a request that connected but got no response. It may still have taken effect. */
export function explainRequestError(error: unknown, endpoint: Endpoint, settings: HttpConnectionSettings): Error {
  if (error instanceof CliError) return error;
  const local = localFailure(error);
  if (local !== undefined) return local;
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
  return localFailure(error) ?? truncatedError(endpoint, error);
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

/** Turns a connection failure into an actionable error. A CliError, such as the tunnel's, passes unchanged. */
export function explainConnectError(error: unknown, endpoint: Endpoint, settings: HttpConnectionSettings): Error {
  if (error instanceof CliError) return error;
  const local = localFailure(error);
  if (local !== undefined) return local;
  const { code, message } = errorDetails(error);
  const unavailable = (why: UnavailableReason, text: string, hint: string) =>
    new ApiUnavailable(why, text, { reached: false, hint, cause: error });

  const where = hostAndPort(endpoint);
  if (code === 'ECONNREFUSED' && endpoint.port === (endpoint.secure ? 443 : 80)) {
    const usual = `${endpoint.origin}:${endpoint.secure ? 15_671 : 15_672}${endpoint.prefix}`;
    return unavailable('refused', `nothing listens on ${where}`, `does the URL lack the management port? Try ${usual}`);
  }
  if (code === 'ECONNREFUSED') {
    return unavailable(
      'refused',
      `nothing listens on ${where}`,
      usesContainers()
        ? 'is the node running with rabbitmq_management, and is its port published or forwarded?'
        : `is the node running with rabbitmq_management? To enable it, ${commandOnMachine(endpoint.host, ['rabbitmq-plugins', 'enable', 'rabbitmq_management'])}`,
    );
  }
  if (dnsErrorCodes.has(code)) {
    const detail = code === 'EAI_AGAIN' ? ' (the name server did not answer)' : '';
    return unavailable(
      'name',
      `the name ${endpoint.host} does not resolve${detail}`,
      'check the spelling, DNS or /etc/hosts, or set url = "https://ADDRESS:PORT" in the config file',
    );
  }
  if (code === 'ETIMEDOUT') {
    return unavailable('timeout', `no answer from ${where}`, 'the machine is down, or a firewall drops the packets');
  }
  if (unreachableCodes.has(code)) {
    return unavailable('unreachable', `no route to ${where} (${code})`, 'check the network, the VPN and the firewall');
  }
  if (!endpoint.secure) {
    return unavailable('unreachable', `no connection to ${where}: ${message}`, 'check the network and the firewall');
  }
  const problem = tlsProblem(error, endpoint, settings);
  if (problem.assumesHttp && settings.isHttp === false)
    return new ApiUnavailable('tls', problem.text, { reached: false, cause: error });
  return unavailable('tls', problem.text, problem.hint);
}

/** Describes a TLS failure and how to fix it. */
function tlsProblem(
  error: unknown,
  endpoint: Endpoint,
  settings: HttpConnectionSettings,
): { text: string; hint: string; assumesHttp?: true } {
  const { code, message, certificate } = errorDetails(error);
  const where = hostAndPort(endpoint);
  if (code === 'CERT_HAS_EXPIRED') {
    return {
      text: `the certificate of ${where} has expired${certificate ? ` (valid until ${certificate.valid_to})` : ''}`,
      hint: 'renew it on the node, and check this machine’s clock',
    };
  }
  if (message.includes('key too weak')) {
    return {
      text: `the certificate of ${where}, or that of its CA, has a key that is too weak`,
      hint: 'replace that certificate with one that has an RSA key of at least 2048 bits, or an ECDSA key',
    };
  }
  if (code === 'CERT_NOT_YET_VALID') {
    return {
      text: `the certificate of ${where} is not valid yet${certificate ? ` (from ${certificate.valid_from})` : ''}`,
      hint: 'check the clocks of both machines',
    };
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = certificateNames(certificate);
    return {
      text: `the certificate of ${where} is for ${names.join(', ') || 'no name'}, not for ${settings.serverName ?? endpoint.host}`,
      hint: `if this is the right machine: server_name = "${names[0] ?? 'NAME'}"`,
    };
  }
  if (unknownCaCodes.has(code)) {
    return settings.ca === undefined
      ? {
          text: `the certificate of ${where} is signed by an unknown CA (${message})`,
          hint: 'specify the CA’s PEM file: ca = "ca.pem" in the config file, or --ca ca.pem',
        }
      : {
          text: `the certificate of ${where} is not signed by the CA in ${settings.ca} (${message})`,
          hint: 'the file must contain the signing CA and any intermediate certificates',
        };
  }
  if (/wrong.version.number|packet.length.too.long|http.request/i.test(`${code} ${message}`)) {
    const hint = `if it is plain HTTP: url = "http://${where}"`;
    return { text: `${where} does not speak TLS`, hint, assumesHttp: true };
  }
  if (/protocol.version|unsupported.protocol/i.test(`${code} ${message}`)) {
    return {
      text: `${where} does not support ${settings.tlsMinVersion ?? 'TLSv1.2'} or later`,
      hint:
        settings.tlsMinVersion === 'TLSv1.3'
          ? 'tls_min_version = "TLSv1.2" allows the older version'
          : 'the node’s ssl_options.versions must allow TLS 1.2 or 1.3',
    };
  }
  if (/alert/i.test(`${code} ${message}`)) {
    return {
      text: `${where} ended the TLS handshake: ${message}`,
      hint:
        settings.cert === undefined
          ? 'if it asks for a client certificate: cert = "cert.pem" and key = "key.pem"'
          : `does it accept the client certificate ${settings.cert}?`,
    };
  }
  const hint = 'is this the HTTPS port of the management plugin?';
  return { text: `TLS with ${where} failed: ${message}`, hint, assumesHttp: true };
}

const dnsErrorCodes = new Set(['ENOTFOUND', 'EAI_AGAIN', 'EAI_NODATA', 'EAI_NONAME', 'EAI_FAIL', 'ENODATA']);
const unreachableCodes = new Set([
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EHOSTDOWN',
  'ENETDOWN',
  'EADDRNOTAVAIL',
  'EACCES',
  'EPERM',
]);
const unknownCaCodes = new Set([
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'CERT_SIGNATURE_FAILURE',
  'CERT_UNTRUSTED',
  'INVALID_CA',
]);

interface Certificate {
  readonly subjectaltname?: string;
  readonly subject?: { readonly CN?: string };
  readonly valid_from?: string;
  readonly valid_to?: string;
}

function errorDetails(error: unknown): { code: string; message: string; certificate: Certificate | undefined } {
  const { code, message, reason, cert, certificate } = (error ?? {}) as Record<string, unknown>;
  return {
    code: typeof code === 'string' ? code : '',
    // OpenSSL's `message` is full of internals; `reason` is the readable part.
    message: typeof reason === 'string' ? reason : String(message ?? error),
    // node:tls sets `cert` on a name mismatch; tls.ts sets `certificate` in other cases. Bun has only `cert`.
    certificate: (cert ?? certificate) as Certificate | undefined,
  };
}

function certificateNames(certificate: Certificate | undefined): string[] {
  const alternatives = (certificate?.subjectaltname ?? '').split(', ').map((name) => name.replace(/^[^:]*:/, ''));
  const names = alternatives.filter((name) => name !== '');
  return names.length > 0 || certificate?.subject?.CN === undefined ? names : [certificate.subject.CN];
}

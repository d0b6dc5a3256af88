import { clientOf, parseEntry } from './client-entry.ts';

/**
 * Erlang logs an alert by itself, and later versions of RabbitMQ repeat it with the client's address. Versions of Erlang
 * differ in the capitals of a reason.
 */
const alert = (side: string, reason: RegExp) =>
  new RegExp(
    String.raw`^(?:\{tls_alert,\{\w+,")?TLS server: [\w .:]+ ${side} ALERT: Fatal - (?:${reason.source})`,
    'i',
  );

/** How the log's text begins if a client loses its connection for a cause that pauses no run. */
const signs = {
  heartbeat: /^missed heartbeats from client/,
  abrupt: /^client unexpectedly closed TCP connection/,
  // Before 4.1, the log has only the first bytes of the handshake.
  'plain-port': /^(?:TLS client detected on non-TLS|\{bad_header,<<22,3,)/,
  // With TLS 1.3, OpenSSL sends its alert (record type 21) unencrypted, and Erlang logs a bad record MAC.
  certificate: alert(
    '(?:CLIENT|SERVER(?=.*Bad Record MAC))',
    /Unknown CA|Bad Certificate|Certificate (?:Unknown|Expired)|Bad Record MAC[\W\\n]*record_type_mismatch,21/,
  ),
  'no-client-certificate': alert('SERVER', /Certificate required|Handshake Failure[\W\\n]*no_client_certificate/),
  'expired-client-certificate': alert('SERVER', /Certificate (?:Expired|Revoked)/),
  'untrusted-client-certificate': alert(
    'SERVER',
    /Unknown CA|(?:Bad|Unsupported) Certificate|Certificate Unknown|Handshake Failure[\W\\n]*bad_cert/,
  ),
} as const;

export type DisconnectKind = keyof typeof signs;

export interface Disconnect {
  readonly kind: DisconnectKind;
  /** `user app from 10.0.0.9`, as far as the entry says. */
  readonly client: string;
  /** In ms. */
  readonly times: readonly number[];
}

/** Parses an entry that `select_refusals` keeps. Returns undefined if it is of another kind. */
export function parseDisconnect(line: string, zone: string): Disconnect | undefined {
  const entry = parseEntry(line, zone);
  const kind = entry && (Object.keys(signs) as DisconnectKind[]).find((name) => signs[name].test(entry.text));
  if (entry === undefined || kind === undefined) return undefined;
  // Without a user, it is a port check or a refused login.
  if (kind === 'abrupt' && entry.connection?.user === undefined) return undefined;
  return { kind, client: clientOf(entry), times: [entry.time] };
}

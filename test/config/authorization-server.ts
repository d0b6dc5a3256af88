import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Issued } from '../api/certificates.ts';

/** A request to the fake token server: its path, the client named in its header, and its form. */
export interface Asked {
  readonly path: string;
  readonly authorization: string | undefined;
  readonly form: Readonly<Record<string, string>>;
}

type Answer = readonly [status: number, answer: unknown];

/**
 * A token server on 127.0.0.1. It gives each list of answers in order and repeats the last one. With a certificate it
 * uses TLS.
 */
export async function authorizationServer(answers: Record<string, Answer[]>, certificate?: Issued) {
  const asked: Asked[] = [];
  const listener: RequestListener = async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    const path = request.url ?? '';
    const form = Object.fromEntries(new URLSearchParams(body));
    asked.push({ path, authorization: request.headers.authorization, form });
    const own = answers[path] ?? [];
    const [status, answer] = (own.length > 1 ? own.shift() : own[0]) ?? [404, 'not here'];
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer));
  };
  const server = certificate === undefined ? createServer(listener) : createSecureServer(certificate, listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    url: `http${certificate === undefined ? '' : 's'}://127.0.0.1:${port}`,
    asked,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** A successful token response. */
export const given = (token: string, more: object = {}): Answer => [
  200,
  { access_token: token, token_type: 'Bearer', expires_in: 3600, ...more },
];
export const refusing = (error: string, more: object = {}): Answer => [400, { error, ...more }];

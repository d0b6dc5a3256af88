import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

/**
 * Makes a real node of 4.3 look like 4.4.1, as far as the release notes describe that version. The words of the refusals
 * are made up. `afterWrite` gets each write that the node has accepted. Call it inside a test.
 */
export async function newestReleaseBefore(address: string, afterWrite: (write: string) => void = () => {}) {
  const refusals: string[] = [];
  const ask = (method: string, path: string, { authorization = '' }: IncomingHttpHeaders, body?: string) =>
    fetch(`http://${address}:15672${path}`, {
      method,
      headers: { authorization, 'content-type': 'application/json' },
      body: body || null,
    });

  async function refusal(request: string, headers: IncomingHttpHeaders, body: string): Promise<string | undefined> {
    if (request.startsWith('PUT /api/global-parameters/'))
      return Buffer.byteLength(JSON.stringify(JSON.parse(body).value)) > 131_072 ? 'value is too large' : undefined;
    if (!request.startsWith('PUT /api/parameters/shovel/') || !body.includes('"amqp:///')) return undefined;
    const user = await (await ask('GET', '/api/whoami', headers)).text();
    return user.includes('"administrator"') ? undefined : 'a direct URI needs a password';
  }

  const server = createServer(async (incoming, outgoing) => {
    const { method = 'GET', url: path = '', headers } = incoming;
    const send = (status: number, body: string) =>
      outgoing.writeHead(status, { 'content-type': 'application/json' }).end(body);
    try {
      const sent = await text(incoming);
      const reason = await refusal(`${method} ${path}`, headers, sent);
      if (reason !== undefined) {
        refusals.push(reason);
        return send(400, JSON.stringify({ error: 'bad_request', reason }));
      }
      const capped = (_: string, count: string) => `"count":${Math.min(1000, Number(count))}`;
      const body = path.endsWith('/get') ? sent.replace(/"count":(\d+)/, capped) : sent;
      const answer = await ask(method, path, headers, body);
      if (method !== 'GET' && answer.ok) afterWrite(`${method} ${path} ${body}`);
      return send(answer.status, (await answer.text()).replaceAll(/("rabbitmq_version":")4\.3\.\d+/g, '$14.4.1'));
    } catch {
      // The command was killed, or the node did not answer.
      return outgoing.destroy();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, refusals };
}

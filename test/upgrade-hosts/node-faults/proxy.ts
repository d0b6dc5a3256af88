import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LabHost } from '../../lab/lab-host.ts';

/** In ms: the broker has begun the work of a request, and has not finished the deletion of a quorum queue. */
const cutAfter = 30;

/**
 * Puts a proxy before a host's management API, in this config file. A request (`PUT /api/…`) waits for `onRequest`.
 * One that is cut reaches the broker, and its answer is lost. Returns a function that ends the proxy.
 */
export async function startProxy(
  host: LabHost,
  configFile: string,
  onRequest: (request: string) => Promise<'pass' | 'cut'>,
): Promise<() => void> {
  const server = createServer({ noDelay: true }, (client) => {
    const broker = connect({ host: host.address, port: 15672, noDelay: true });
    const hangUp = () => {
      for (const socket of [client, broker]) socket.destroy();
    };
    broker.on('error', hangUp).pipe(client);
    const forward = async () => {
      for await (const chunk of client) {
        const request = /^[A-Z]+ \/api\/[^ ?]*/.exec(String(chunk))?.[0];
        if (request !== undefined && (await onRequest(request)) === 'cut') {
          broker.unpipe(client);
          void sleep(cutAfter).then(hangUp);
        }
        broker.write(chunk);
      }
    };
    forward().then(hangUp, hangUp);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  writeFileSync(configFile, readFileSync(configFile, 'utf8').replace(`${host.address}:15672`, `127.0.0.1:${port}`));
  return () => void server.close();
}

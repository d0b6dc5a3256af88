import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';

/** Calls a host's management API as the lab's administrator. Throws on an error status. `path` must be URL-encoded. */
export type AsAdministrator = (method: string, path: string, body?: unknown) => Promise<unknown>;

export function asAdministrator(lab: Lab, host: LabHost): AsAdministrator {
  const authorization = `Basic ${Buffer.from(`${lab.username}:${lab.password}`).toString('base64')}`;
  let repeats = 0;
  const ask: AsAdministrator = async (method, path, body) => {
    const response = await fetch(`http://${host.address}:15672/api/${path}`, {
      method,
      // A request on a kept-alive connection fails if the broker closes it at that moment or has restarted.
      headers: { authorization, 'content-type': 'application/json', connection: 'close' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    // With Khepri, a node can be told to start a new virtual host before it has learnt of it.
    if (method === 'PUT' && /failed_to_start_vhost_on_nodes.*no_such_vhost/s.test(text) && repeats++ < 3)
      return ask('DELETE', path).then(() => ask(method, path, body));
    if (!response.ok) throw new Error(`${method} ${path} at ${host.name}: ${response.status} ${text}`);
    return text === '' ? undefined : JSON.parse(text);
  };
  return ask;
}

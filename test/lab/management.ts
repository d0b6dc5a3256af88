/** A login for a host's management API. */
export interface Credentials {
  readonly username: string;
  readonly password: string;
}

const guest: Credentials = { username: 'guest', password: 'guest' };

/** Returns the RabbitMQ version. Throws if the management API does not answer. */
export async function rabbitVersionAt(address: string, port = 15672): Promise<string> {
  const overview = await ask(`${address}:${port}`, 'GET', '/overview', guest);
  const { rabbitmq_version: version } = (await overview.json()) as { rabbitmq_version: string };
  return version;
}

/** The fields of `/nodes` that are always current. Most others are up to five seconds old. */
export interface Member {
  readonly name: string;
  /** `ram` nodes keep nothing on disk and exist up to 4.2. */
  readonly type: 'disc' | 'ram';
  readonly running: boolean;
}

export async function membersAt(address: string): Promise<readonly Member[]> {
  const nodes = await ask(`${address}:15672`, 'GET', '/nodes?columns=name,type,running', guest);
  return (await nodes.json()) as readonly Member[];
}

/** A node that has just started or joined sends its first statistics only after some seconds. */
export async function allReportTo(address: string): Promise<boolean> {
  const answer = await ask(`${address}:15672`, 'GET', '/nodes?columns=name,mem_used', guest);
  return ((await answer.json()) as readonly object[]).every((node) => 'mem_used' in node);
}

/** Creates an administrator with full permissions in the vhost /. */
export async function addAdministrator(address: string, { username, password }: Credentials): Promise<void> {
  const api = `${address}:15672`;
  const everything = { configure: '.*', write: '.*', read: '.*' };
  await ask(api, 'PUT', `/users/${username}`, guest, { password, tags: 'administrator' });
  await ask(api, 'PUT', `/permissions/%2F/${username}`, guest, everything);
}

async function ask(api: string, method: string, path: string, login: Credentials, body?: object): Promise<Response> {
  const authorization = `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`;
  const response = await fetch(`http://${api}/api${path}`, {
    method,
    // No keep-alive: a request fails if the broker closes the idle connection at that moment.
    headers: { authorization, 'content-type': 'application/json', connection: 'close' },
    ...(body ? { body: JSON.stringify(body) } : {}),
    signal: AbortSignal.timeout(30_000),
  });
  if (!response.ok) throw new Error(`${method} ${path} at ${api}: ${response.status}`);
  return response;
}

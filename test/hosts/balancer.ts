import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { installWithoutStarting } from '../lab/debian-packages.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { reportToStderr } from '../lab/report.ts';
import { until } from '../lab/until.ts';

/** Returns a port of this machine on which nothing listens. */
export async function closedPort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** Runs HAProxy at `url` until the test ends. It takes the next node for each request (http) or connection (tcp). */
export async function startBalancer(
  url: string,
  mode: 'http' | 'tcp',
  hosts: readonly LabHost[],
  folder: string,
): Promise<void> {
  await installWithoutStarting(['haproxy'], 'haproxy', reportToStderr);
  const file = join(folder, 'haproxy.cfg');
  const lines = [
    ...[
      'global',
      'maxconn 100',
      'listen management',
      `bind ${new URL(url).host}`,
      `mode ${mode}`,
      'balance roundrobin',
    ],
    ...['connect', 'client', 'server'].map((kind) => `timeout ${kind} 60s`),
    ...hosts.map(({ address }) => `server ${address} ${address}:15672`),
  ];
  writeFileSync(file, `${lines.join('\n')}\n`);
  const child = spawn('haproxy', ['-db', '-f', file], { stdio: 'ignore' });
  onTestFinished(() => void child.kill());
  await until('the balancer answers', () =>
    fetch(url, { method: 'HEAD' }).then(
      () => true,
      () => false,
    ),
  );
}

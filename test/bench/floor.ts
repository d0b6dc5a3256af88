import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import { root } from '../surface/source-imports.ts';
import { type Candidate, here } from './measure.ts';

/**
 * The lower bound: each bare runtime requests the users on a new socket and does not parse the response.
 * The programs are written to `home` and contain the password.
 */
export async function floorOf(lab: Lab, home: string): Promise<Readonly<Record<string, Candidate>>> {
  const host = lab.hosts[0]?.address ?? '';
  const login = Buffer.from(`${lab.username}:${lab.password}`).toString('base64');
  const request = `GET /api/users HTTP/1.1\r\nhost: ${host}\r\nauthorization: Basic ${login}\r\nconnection: close\r\n\r\n`;
  const begin = `const [host, request] = ${JSON.stringify([host, request])};`;
  const [forNode, forBun] = [join(home, 'node-floor.cjs'), join(home, 'bun-floor.cjs')];
  writeFileSync(forNode, `${begin} require('node:net').connect(15672, host).on('data', () => {}).write(request);`);
  const socket = '{ open: (line) => line.write(request), data() {} }';
  writeFileSync(forBun, `${begin} Bun.connect({ hostname: host, port: 15672, socket: ${socket} });`);
  const compiled = join(home, 'bun-floor');
  const options = ['--compile', '--bytecode', '--format=cjs', '--outfile', compiled];
  await run([`${root}/node_modules/.bin/bun`, 'build', forBun, ...options]);
  return {
    'bare Node, one request': here([process.execPath, forNode], {}),
    'bare bun, one request': here([compiled], {}),
  };
}

/** Measures server and network time: this process sends the request on an open connection. */
export function answerTo(lab: Lab, path: string): Candidate {
  const authorization = `Basic ${Buffer.from(`${lab.username}:${lab.password}`).toString('base64')}`;
  return async () => {
    const began = performance.now();
    const answer = await fetch(`http://${lab.hosts[0]?.address}:15672/api/${path}`, { headers: { authorization } });
    await answer.arrayBuffer();
    if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
    return { wall: performance.now() - began, processor: Number.NaN, peak: Number.NaN };
  };
}

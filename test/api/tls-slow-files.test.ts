import type { readFile } from 'node:fs/promises';
import { afterAll, expect, test, vi } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { lacks } from '../helpers/programs.mjs';
import { describeUnless } from '../helpers/skipping.ts';
import { outlastsTest } from '../helpers/time-limits.ts';
import { Authority } from './certificates.ts';
import { api, failure, serveRaw } from './servers.ts';
import { Tunnel } from './tunnel.ts';

// Simulates a slow disk: an NFS home, or a busy machine.
vi.mock('node:fs/promises', async (original) => {
  const real = await original<{ readFile: typeof readFile }>();
  const slowly = async (...args: Parameters<typeof readFile>) => {
    await new Promise((resolve) => setTimeout(resolve, 50));
    return real.readFile(...args);
  };
  return { ...real, readFile: slowly };
});

const authority = new Authority();
afterAll(() => authority.remove());

describeUnless(lacks('openssl'), 'while PEM files are read', () => {
  const ask = (settings: { readonly url: string; readonly [setting: string]: unknown }) =>
    failure(api({ ca: authority.ca, connectDeadline: outlastsTest, ...settings }).request('GET', path`overview`));

  test.each(['resets', 'ends'])('opens no connection yet that the server %s', async (how) => {
    const { port, connections } = await serveRaw((socket) => {
      if (how === 'resets') setTimeout(() => socket.resetAndDestroy(), 5);
      else socket.end();
    });
    expect(await ask({ url: `https://127.0.0.1:${port}` })).toMatchObject({ why: 'tls', reached: false });
    expect(connections()).toBe(1);
  });

  test.each([new Error('the SSH connection broke'), undefined])(
    'opens no tunnel yet that ends with %s',
    async (error) => {
      const { port } = await serveRaw((socket) => socket.resume());
      const tunnel = new Tunnel(port);
      const connect = async () => {
        const line = await tunnel.connect('mq1', 15671);
        setTimeout(() => line.destroy(error), 5);
        return line;
      };
      expect(await ask({ url: 'https://mq1:15671', connect })).toMatchObject({ why: 'tls', reached: false });
    },
  );
});

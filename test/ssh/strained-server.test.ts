import type { Socket } from 'node:net';
import type ssh2 from 'ssh2';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TimedOut } from '../../src/errors.ts';
import { lacks } from '../helpers/programs.mjs';
import { describeUnless } from '../helpers/skipping.ts';
import { begin } from './begin.ts';
import { done, OwnServers } from './own-servers.ts';

const gigabyte = 1024 * 1024 * 1024;

describeUnless(lacks('ssh-keygen'), 'a server', () => {
  let servers: OwnServers;
  beforeAll(async () => {
    servers = await OwnServers.create();
  });
  afterAll(() => servers.remove());

  it('that stalls after the login is waited for until the deadline', async () => {
    let sessions = 0;
    const host = await servers.start({
      session() {
        sessions += 1;
      },
    });
    const waited = host.run(['x'], { deadline: 3000 });
    await expect(waited).rejects.toBeInstanceOf(TimedOut);
    await expect(waited).rejects.toMatchObject({ hint: expect.stringMatching(/login shell .* seems to hang/) });
    expect(sessions).toBeGreaterThan(0);
  });

  it('that has one session only runs one command after another', async () => {
    let [open, most] = [0, 0];
    const host = await servers.start({
      session(accept, reject) {
        if (open > 0) return reject();
        open += 1;
        most = Math.max(most, open);
        accept().on('exec', (acceptExec, _reject, { command }) => {
          const channel = begin(acceptExec(), command);
          setTimeout(() => {
            open -= 1;
            done(channel);
          }, 20);
        });
      },
    });
    const outputs = await Promise.all(Array.from({ length: 8 }, () => host.run(['x'])));
    expect(outputs.map(({ stdout }) => stdout)).toEqual(Array.from({ length: 8 }, () => 'done'));
    expect(most).toBe(1);
  });

  it('that disconnects in the middle of a packet does not count as having finished the command', async () => {
    const host = await servers.start({
      exec(channel, connection) {
        channel.write('half');
        const { _sock: socket } = connection as unknown as { readonly _sock: Socket };
        // Send only what looks like the length of a packet.
        setTimeout(() => socket.end(Buffer.from([0x5a, 0x01, 0x02, 0x03, 0x04])), 50);
      },
    });
    await expect(host.run(['x'])).rejects.toMatchObject({
      ...{ name: 'Unavailable', reached: true },
      hint: expect.stringContaining('may have run'),
    });
  });

  it('that sends a gigabyte to stderr uses little memory, and its answer is kept', async () => {
    const host = await servers.start({
      exec: (channel) =>
        flood(channel.stderr, gigabyte, () => {
          channel.write('the answer');
          done(channel);
        }),
    });
    const watch = watchMemory();
    const { stdout, stderr, code } = await host.run(['x']);
    expect({ stdout, code }).toEqual({ stdout: 'the answerdone', code: 0 });
    expect(stderr.length).toBeLessThan(1024 * 1024);
    expect(stderr).toMatch(/… \d+ bytes omitted …/);
    expect(watch.end()).toBeLessThan(gigabyte / 2);
  });
});

/** Writes this many bytes as fast as the client reads them. */
function flood(to: ssh2.ServerChannel['stderr'], bytes: number, then: () => void): void {
  const chunk = Buffer.alloc(1024 * 1024, 'x');
  let sent = 0;
  const more = (): void => {
    while (sent < bytes) {
      sent += chunk.length;
      if (!to.write(chunk)) return void to.once('drain', more);
    }
    then();
  };
  more();
}

/** Tracks the peak memory growth of the process in bytes. */
function watchMemory(): { end: () => number } {
  const before = process.memoryUsage().rss;
  let most = before;
  const timer = setInterval(() => {
    most = Math.max(most, process.memoryUsage().rss);
  }, 20);
  return {
    end() {
      clearInterval(timer);
      return most - before;
    },
  };
}

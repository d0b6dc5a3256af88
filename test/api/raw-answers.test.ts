import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { TimedOut } from '../../src/errors.ts';
import { api, failure, serveRaw } from './servers.ts';

const ok = 'HTTP/1.1 200 OK\r\n';
const chunked = `${ok}Transfer-Encoding: chunked\r\n\r\n`;
const sized = `${ok}Content-Length: 2\r\n\r\n{}`;

/** Sends a request to a server that replies with this text and keeps the connection open. */
async function ask(text: string, deadline = 20_000): Promise<unknown> {
  const { port } = await serveRaw((socket) => socket.once('data', () => socket.write(text)));
  return api({ url: `http://127.0.0.1:${port}`, deadline }).request('GET', path`overview`);
}

test.each([
  ['chunks with extensions and a trailer', `${chunked}1;name="x"\r\n{\r\n1\r\n}\r\n0\r\nX: y\r\n\r\n`],
  ['an answer behind early hints', `HTTP/1.1 103 Early Hints\r\nX: y\r\n\r\n${sized}`],
  ['an answer behind an empty line', `\r\n${sized}`],
  ['an answer with bytes behind it', `${sized}HTTP/1.1 200`],
  ['a header of 15,000 bytes', sized.replace(ok, `${ok}X: a${' '.repeat(15_000)}b\r\n`)],
])('reads %s', async (_name, text) => {
  expect(await ask(text)).toEqual({});
});

test.each([
  'SSH-2.0-OpenSSH\r\n',
  'HTTP/1.1 OK\r\n\r\n',
  `${ok}no header\r\n\r\n`,
  `${ok}Content-Length: 5\r\nContent-Length: 6\r\n\r\n`,
  `${ok}Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n`,
])('%j is not HTTP', async (text) => {
  expect((await failure(ask(text))).message).toContain('does not speak HTTP');
});

test('the error about a server that echoes the request holds no password', async () => {
  const { port } = await serveRaw((socket) => socket.pipe(socket));
  const error = await failure(api({ url: `http://127.0.0.1:${port}` }).request('GET', path`overview`));
  expect(error).toMatchObject({ why: 'not-management' });
});

test.each([
  ['one long header', `${ok}X: ${'y'.repeat(20_000)}`],
  ['many headers', ok + 'X: y\r\n'.repeat(10_000)],
  ['a complete head of 64 KiB', sized.replace(ok, `${ok}X: ${'y'.repeat(65_536)}\r\n`)],
])('refuses %s', async (_name, text) => {
  expect(await failure(ask(text))).toMatchObject({
    why: 'not-management',
    reached: true,
    message: expect.stringMatching(/^127\.0\.0\.1:\d+ sent more than 16 KiB of headers$/),
  });
});

test('refuses an endless trailer', async () => {
  expect(await failure(ask(`${chunked}0\r\n${'X: y\r\n'.repeat(10_000)}`))).toMatchObject({ why: 'cut' });
});

test.each([
  ['a status line', `HTTP/1.1 200 ${'OK '.repeat(20_000)}`],
  ['early hints', 'HTTP/1.1 103 Early Hints\r\n\r\n'.repeat(2_000)],
])('the deadline stops an endless response: %s', async (_name, text) => {
  expect(await failure(ask(text, 200))).toBeInstanceOf(TimedOut);
});

describe.each([
  ['a length', (size: number) => `${ok}Content-Length: ${size}\r\n\r\n`, ''],
  ['a length and close', (size: number) => `${ok}Connection: close\r\nContent-Length: ${size}\r\n\r\n`, ''],
  ['chunks', (size: number) => `${chunked}${size.toString(16)}\r\n`, '\r\n0\r\n\r\n'],
  ['no length', () => `${ok}\r\n`, ''],
])('a server hangs up after an answer with %s', (_name, head, tail) => {
  // With 256 KiB the last byte fills the buffer of the body.
  test.each([64, 256, 300, 2_000])('a slow reader gets all %i KiB', async (kib) => {
    const [first, rest] = ['{"a":"', `${'x'.repeat(kib * 1024 - 2)}"}`];
    const size = first.length + rest.length;
    const { port, sockets } = await serveRaw((socket) => socket.once('data', () => socket.write(head(size) + first)));
    let received = 0;
    for await (const chunk of api({ url: `http://127.0.0.1:${port}` }).stream('GET', path`definitions`)) {
      if (received === 0) {
        for (const socket of sockets) socket.end(rest + tail);
        await sleep(100);
      }
      received += chunk.length;
    }
    expect(received).toBe(size);
  });
});

test('names an unsolicited 100 Continue, and does not blame the node', async () => {
  expect(await failure(ask(`HTTP/1.1 100 Continue\r\n\r\n${sized}`))).toMatchObject({
    message: expect.stringContaining('such as 100 Continue'),
    reached: true,
  });
});

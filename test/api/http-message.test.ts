import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { decompressBody, readText } from '../../src/api/http-message.ts';

function textOf(bytes: Uint8Array): Promise<string> {
  const body = Readable.from([bytes]);
  const headers = { 'content-encoding': 'gzip', 'content-length': String(bytes.length) };
  return readText(decompressBody({ status: 200, headers, body }));
}

const first = gzipSync('{"a":');
const second = gzipSync('1}');

describe('a gzip body', () => {
  it.each([
    ['no bytes', [], ''],
    ['one member', [gzipSync('{"a":1}')], '{"a":1}'],
    ['several members', [first, second], '{"a":1}'],
    ['the same twice', [gzipSync('[]'), gzipSync('[]')], '[][]'],
    ['an empty one first', [gzipSync(''), gzipSync('{}')], '{}'],
    ['an empty one last', [gzipSync('{}'), gzipSync('')], '{}'],
    ['zeros behind it', [gzipSync('{}'), Buffer.alloc(20)], '{}'],
    ['the bytes of a member’s beginning in it', [gzipSync(Buffer.of(0x1f, 0x8b, 8), { level: 0 })], '\x1f\ufffd\x08'],
  ])('%s', async (_what, members, text) => {
    expect(await textOf(Buffer.concat(members))).toBe(text);
  });

  it('is an error if truncated or followed by other data', async () => {
    const whole = Buffer.concat([first, second]);
    for (let length = 1; length < whole.length; length++) {
      if (length !== first.length)
        await expect(textOf(whole.subarray(0, length)), `cut at ${length}`).rejects.toThrow();
    }
    await expect(textOf(Buffer.concat([first, Buffer.from('<p>an error</p>')]))).rejects.toThrow();
  });
});

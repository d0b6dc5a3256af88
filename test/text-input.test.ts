import { isUtf8 } from 'node:buffer';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { decodeChunks, decodeText, utf8Chunks } from '../src/text-input.js';
import { decodeAsciiFormat, decodeLines, decodeLogLines, readText } from '../src/text-lines.js';
import { type Random, random } from './operations/simulation/random.js';
import { encodings, savedForms, utf16 } from './saved-text.js';

const source = { name: 'a.txt' };
const seeds = Array.from({ length: 100 }, (_, seed) => seed);
const drawText = (draw: Random): string =>
  `ab${Array.from({ length: draw.whole(0, 30) }, () => draw.pick([...'a "\nö€一ਊ🐇\ufffd'])).join('')}z`;

function* cut(bytes: Buffer, draw: Random): Generator<Buffer> {
  for (let start = 0; start < bytes.length; ) {
    const end = start + draw.whole(0, 5);
    yield bytes.subarray(start, end);
    start = end;
  }
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const collected: T[] = [];
  for await (const item of items) collected.push(item);
  return collected;
}

describe('text', () => {
  it.each(Object.entries(encodings))('in %s decodes the same whole and in random chunks', async (_, encode) => {
    for (const draw of seeds.map(random)) {
      const text = drawText(draw);
      expect(decodeText(encode(text), source)).toBe(text);
      expect(Buffer.concat(await all(utf8Chunks(cut(encode(text), draw), source))).toString()).toBe(text);
    }
  });

  it('with a damaged byte is refused with the line number, unless it is still valid UTF-8', async () => {
    for (const draw of seeds.map(random)) {
      const bytes = Buffer.from(drawText(draw));
      const at = draw.whole(2, bytes.length - 1);
      bytes[at] = draw.whole(0x80, 0xff);
      const read = all(decodeChunks(cut(bytes, draw), source));
      const line = bytes.toString('latin1', 0, at).split('\n').length;
      if (isUtf8(bytes)) expect((await read).join('')).toBe(bytes.toString());
      else await expect(read).rejects.toThrow(`a.txt is not valid UTF-8 in line ${line}:`);
    }
  });

  it.each([
    ['Windows-1252', Buffer.from('Köln', 'latin1')],
    ['is UTF-32', Buffer.from('fffe000061000000', 'hex')],
    ['is UTF-32', Buffer.from('00000061', 'hex')],
    ['gzip', gzipSync('text')],
    ['not valid UTF-16LE', utf16('abc').subarray(0, -1)],
    ['not valid UTF-16LE', utf16('a🐇').subarray(0, -2)],
    ['NUL byte in line 2', Buffer.concat([Buffer.from('one\n'), Buffer.from('two', 'utf16le')])],
  ])('is refused with the reason: %s', (says, bytes) => {
    expect(() => decodeText(bytes, source)).toThrow(says);
  });

  it('that never ends is refused', async () => {
    function* endless() {
      for (;;) yield Buffer.alloc(2 ** 20, 'a');
    }
    await expect(readText(endless(), source)).rejects.toThrow('a.txt is larger than 16 MiB');
    await expect(all(decodeLines(endless(), source))).rejects.toThrow('a line of a.txt is larger');
  });
});

describe('lines', () => {
  it.each(savedForms)('in %s decode the same in random chunks', async (_, save) => {
    for (const draw of seeds.map(random)) {
      const text = drawText(draw);
      const bytes = save(draw.chance(0.5) ? text : `${text}\n`);
      for (const decode of [decodeLines, decodeLogLines])
        expect(await all(decode(cut(bytes, draw), source))).toEqual(text.split('\n'));
    }
  });

  it.each(['half \xc3', '\0\0\0\0'])('of a log may be torn only at its end: %j', async (torn) => {
    const read = (text: string) => all(decodeLogLines([Buffer.from(text, 'latin1')], source));
    expect(await read(`one\n${torn}`)).toEqual(['one']);
    await expect(read(`one\n${torn}\nthree\n`)).rejects.toThrow('line 2');
  });

  it('of an ASCII format may each have their own encoding', () => {
    const joined = Buffer.concat(savedForms.map(([, save]) => save('mq1 ssh-ed25519 AAAA\n')));
    expect(decodeAsciiFormat(joined)).toBe('mq1 ssh-ed25519 AAAA\n'.repeat(savedForms.length));
  });
});

import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { packTar } from 'modern-tar';

/** Returns a gzipped tar of these texts by path, each readable only by its owner. */
export async function packArchive(files: ReadonlyMap<string, string>, mtime: Date): Promise<Buffer> {
  const entries = [...files].map(([name, body]) => ({
    header: { name, size: Buffer.byteLength(body), mode: 0o600, mtime },
    body,
  }));
  return promisify(gzip)(await packTar(entries));
}

import { randomBytes } from 'node:crypto';
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';

/**
 * Replaces a file in one step, with access for its owner only. `prepare` gets the descriptor of the written draft, and
 * may change it or throw. Throws file system errors. It is synchronous, so no signal handler can leave a draft behind.
 */
export function writeAtomically(file: string, data: string | Uint8Array, prepare?: (draft: number) => void): void {
  const draft = `${file}.${randomBytes(4).toString('hex')}.part`;
  const descriptor = openSync(draft, 'wx', 0o600);
  try {
    try {
      writeFileSync(descriptor, data);
      fsyncSync(descriptor);
      prepare?.(descriptor);
    } finally {
      closeSync(descriptor);
    }
    renameSync(draft, file);
  } finally {
    rmSync(draft, { force: true });
  }
}

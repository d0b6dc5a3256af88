import { type FileHandle, open, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileError, writingFile } from '../system/file-error.ts';
import { isWindows } from '../system/platform.ts';

/** A new file that holds only whole lines, unless the process is killed. Its methods throw FileError. */
export class DumpFile {
  readonly path: string;
  readonly #handle: FileHandle;
  #size = 0;
  #isListed = false;

  /** Never opens an existing file: it may be the only copy of the messages that an earlier run removed. */
  static async create(path: string): Promise<DumpFile> {
    try {
      return new DumpFile(path, await open(path, 'wx', 0o600));
    } catch (cause) {
      const exists = (cause as NodeJS.ErrnoException).code === 'EEXIST';
      throw fileError(cause, path, 'write', exists ? 'A dump never replaces a file. Use a new name.' : undefined);
    }
  }

  private constructor(path: string, handle: FileHandle) {
    this.path = path;
    this.#handle = handle;
  }

  async write(lines: Uint8Array): Promise<void> {
    try {
      await this.#handle.writeFile(lines);
      this.#size += lines.length;
    } catch (cause) {
      // If this fails too, load-messages names the broken line.
      await this.#handle.truncate(this.#size).catch(() => undefined);
      throw fileError(cause, this.path, 'write', 'Dump the rest to a new file on a disk with room.');
    }
  }

  /** Makes the lines, and the file's entry in its directory, survive a power failure. */
  sync(): Promise<void> {
    return writingFile(this.path, async () => {
      await this.#handle.sync();
      // Windows cannot sync a directory.
      if (this.#isListed || isWindows) return;
      const directory = await open(dirname(this.path), 'r');
      await directory.sync().finally(() => directory.close());
      this.#isListed = true;
    });
  }

  /** After a failure, an empty file would only stand in the way of the next attempt. */
  close({ keepsEmpty }: { readonly keepsEmpty: boolean }): Promise<void> {
    return writingFile(this.path, async () => {
      await this.#handle.close();
      if (this.#size === 0 && !keepsEmpty) await rm(this.path, { force: true });
    });
  }
}

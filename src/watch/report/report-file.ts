import { open, stat } from 'node:fs/promises';
import { UsageError } from '../../errors.js';
import { fileError } from '../../file-error.js';

/**
 * Checks up front that the --report path is writable, and returns it. The report overwrites its file, so the path must
 * not lead to a recording, even through links or `./`. Throws UsageError, FileError.
 */
export async function checkReportPath(
  path: string,
  { record, replay }: { readonly record: string | undefined; readonly replay: string | undefined },
): Promise<string> {
  for (const [name, recording] of Object.entries({ record, replay }))
    if (recording !== undefined && (await isSameFile(path, recording)))
      throw new UsageError(`--report would overwrite the --${name} file`);
  try {
    await (await open(path, 'a')).close();
    return path;
  } catch (error) {
    throw fileError(error, path, 'write');
  }
}

/** False if either path is missing or a device, because no data can be lost then. */
async function isSameFile(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([one, other].map((path) => stat(path, { bigint: true }).catch(() => undefined)));
  return a?.isFile() === true && a.dev === b?.dev && a.ino === b.ino;
}

import { CliError, FileError } from '../errors.ts';

/** The attempted file operation. */
export type FileUse = 'read' | 'write';

/** Runs `work` and converts file system errors to a FileError with file, reason and hint. A CliError passes through. */
export async function readingFile<T>(file: string, work: () => Promise<T>): Promise<T> {
  return work().catch((cause: unknown) => {
    throw fileError(cause, file, 'read');
  });
}

/** Like `readingFile`, for creating or writing a file or directory. */
export async function writingFile<T>(file: string, work: () => Promise<T>): Promise<T> {
  return work().catch((cause: unknown) => {
    throw fileError(cause, file, 'write');
  });
}

/** Converts a file system error to a FileError; returns other errors unchanged. `wayOut` replaces the usual hint. */
export function fileError(cause: unknown, file: string, use: FileUse, wayOut?: string): unknown {
  const { code } = (cause ?? {}) as NodeJS.ErrnoException;
  if (cause instanceof CliError || !(cause instanceof Error) || code === undefined || !/^E[A-Z0-9]+$/.test(code))
    return cause;
  const [reason, hints] = reasons[code] ?? [cause.message, undefined];
  const hint = wayOut ?? hints?.[use];
  const verb = use === 'read' ? 'read' : 'written';
  return new FileError(`${file} cannot be ${verb}: ${reason}${reasons[code] === undefined ? '' : ` (${code})`}`, {
    exitCode: exitCodeOf(code, use),
    hint,
    cause,
  });
}

/** Converts an unhandled file system error that has a path to a FileError. Returns undefined for other errors. */
export function unhandledFileError(error: unknown): FileError | undefined {
  const { path, syscall = '' } = (error ?? {}) as NodeJS.ErrnoException;
  const use = useBySyscall[syscall];
  if (path === undefined || use === undefined) return undefined;
  const converted = fileError(error, path, use);
  return converted instanceof FileError ? converted : undefined;
}

/** Returns the sysexits code: no input, cannot create, or I/O error. */
function exitCodeOf(code: string, use: FileUse): number {
  if (ioErrorCodes.has(code)) return 74;
  return use === 'read' ? 66 : 73;
}

const ioErrorCodes: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG', 'EIO', 'ENXIO', 'EMFILE', 'ENFILE']);

const useBySyscall: Readonly<Record<string, FileUse>> = {
  open: 'read',
  read: 'read',
  stat: 'read',
  lstat: 'read',
  scandir: 'read',
  realpath: 'read',
  readlink: 'read',
  mkdir: 'write',
  mkdtemp: 'write',
  write: 'write',
  rename: 'write',
  copyfile: 'write',
  chmod: 'write',
  rm: 'write',
  rmdir: 'write',
  unlink: 'write',
  symlink: 'write',
  fsync: 'write',
};

const otherPathHints = { read: 'Use another path.', write: 'Use another path.' };
const freeSpaceHint = 'Free up space or use a path on another disk, then run the command again.';
const diskFullHints = { read: freeSpaceHint, write: freeSpaceHint };

const reasons: Readonly<Record<string, readonly [string, Readonly<Record<FileUse, string>>]>> = {
  ENOENT: ['no such file or directory', { read: 'Check the path.', write: 'Create the parent directory.' }],
  EACCES: [
    'permission denied',
    {
      read: 'Run as a user with read access, or change the permissions.',
      write: 'Run as a user with write access, or use another path.',
    },
  ],
  EPERM: [
    'not permitted',
    {
      read: 'Run as a user with read access, or change the permissions.',
      write: 'Run as a user with write access, or use another path.',
    },
  ],
  EISDIR: ['it is a directory', { read: 'Specify a file.', write: 'Specify a file.' }],
  ENOTDIR: ['a part of its path is a file, not a directory', otherPathHints],
  EEXIST: ['it already exists', otherPathHints],
  ENAMETOOLONG: ['its name is too long', otherPathHints],
  ELOOP: ['too many levels of symbolic links', otherPathHints],
  EROFS: ['the file system is read-only', otherPathHints],
  ENOSPC: ['no space is left on the disk', diskFullHints],
  EDQUOT: ['the disk quota is exceeded', diskFullHints],
  EFBIG: ['it would exceed the maximum file size', diskFullHints],
};

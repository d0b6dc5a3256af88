import { LocalFailure } from '../errors.ts';

/**
 * Explains an error, or one of its causes, that means that this machine has run out of something. Returns undefined for
 * any other error. Call this before blaming a node or the network for an error of the system.
 */
export function localFailure(error: unknown): LocalFailure | undefined {
  if (error instanceof LocalFailure) return error;
  if (!(error instanceof Error)) return undefined;
  const shortage = shortageOf(error);
  if (shortage !== undefined) return noted(shortage, error);
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error.cause];
  return causes.map(localFailure).find((found) => found !== undefined);
}

/** For code that would skip a file that it cannot read. */
export function throwIfLocal(error: unknown): void {
  const local = localFailure(error);
  if (local !== undefined) throw local;
}

/**
 * Resolves like `work`, but throws a LocalFailure that occurred meanwhile. For a verdict about nodes, whose checks
 * would take each failed request for a finding.
 */
export async function unlessLocalFailure<T>(work: () => Promise<T>): Promise<T> {
  const before = latest;
  const result = await work();
  if (latest !== before) throw latest;
  return result;
}

let latest: LocalFailure | undefined;

function noted([message, hint]: Shortage, cause: Error): LocalFailure {
  latest = new LocalFailure(message, { hint, cause });
  return latest;
}

/** Node's types lack it. */
declare const WebAssembly: { readonly Memory: new (pages: { readonly initial: number }) => unknown };

/** Throws LocalFailure if WebAssembly has no room. ssh2 starts it when it is loaded, and then ends the process. */
export function requireWebAssemblyMemory(): void {
  try {
    new WebAssembly.Memory({ initial: 1 });
  } catch (cause) {
    if (cause instanceof RangeError) throw noted(addressSpace, cause);
  }
}

type Shortage = readonly [message: string, hint: string];

function shortageOf(error: Error): Shortage | undefined {
  const { code, syscall = '', address = '' } = error as NodeJS.ErrnoException & { readonly address?: string };
  if (/WebAssembly\.\w+\(\): Out of memory/.test(error.message) && /^(Range|Runtime)Error$/.test(error.name))
    return addressSpace;
  // The chunks of the npm package.
  if (code === 'MODULE_NOT_FOUND' && /'\.\/.*\.cjs'/.test(error.message))
    return [
      'a file of rabbitctl is missing, probably because its package was updated or removed while this command ran',
      'Check whether the command has made its change, and run it again. If the error stays, install rabbitctl again.',
    ];
  if (code === 'EMFILE')
    return [
      'rabbitctl has run out of file descriptors on this machine (EMFILE)',
      'Raise the limit that ulimit -Hn shows: nofile in /etc/security/limits.conf, or LimitNOFILE of a systemd unit.',
    ];
  if (code === 'ENFILE')
    return ['this machine has run out of file descriptors (ENFILE)', 'Close other programs, or raise fs.file-max.'];
  if (code === 'ENOMEM' || code === 'ENOBUFS' || code === 'EAI_MEMORY')
    return [
      `this machine has run out of memory (${code})`,
      'Close other programs, or raise the limit that ulimit -v shows.',
    ];
  if (code === 'EAGAIN' && syscall.startsWith('spawn'))
    return [
      'rabbitctl cannot start another process on this machine (EAGAIN)',
      'Close other programs, or raise the limit that ulimit -u shows.',
    ];
  // For an IPv6 address, the same code usually means that IPv6 is off.
  if (code === 'EADDRNOTAVAIL' && syscall === 'connect' && !address.includes(':'))
    return [
      'this machine has no free local port for a connection (EADDRNOTAVAIL)',
      'Close other connections, or widen net.ipv4.ip_local_port_range.',
    ];
  return undefined;
}

const addressSpace: Shortage = [
  'rabbitctl cannot reserve memory on this machine: its address space is limited',
  [
    'Node.js reserves 10 GB of addresses for HTTP, and as much for SSH, but uses few of them.',
    'Raise the limit that ulimit -v shows, or turn the reservation off:',
    'export NODE_OPTIONS=--disable-wasm-trap-handler',
  ].join('\n'),
];

import { connect } from 'node:net';
import { onAbort } from '../async/on-abort.ts';

/** A public key that an agent holds. */
export interface AgentKey {
  readonly type: string;
  /** The public key in its wire form. */
  readonly blob: Buffer;
  readonly comment: string;
}

const requestIdentities = Buffer.from([0, 0, 0, 1, 11]);
const identitiesAnswer = 12;

export interface AgentQueryOptions {
  /** Deadline for the whole login in ms. The agent gets only part of it. */
  readonly connectDeadline: number;
  /** Called with the reason if the agent cannot be queried. */
  readonly skip: (name: string, reason: string) => void;
  /** Aborts the request. Without a signal, the request does not keep the process alive. */
  readonly signal?: AbortSignal;
}

/** Lists the agent's keys, including certificates and security keys. Empty if it does not answer within ten seconds. */
export async function listAgentKeys(
  socketPath: string | undefined,
  { connectDeadline, skip, signal }: AgentQueryOptions,
): Promise<AgentKey[]> {
  if (socketPath === undefined) return [];
  await pendingSignatures.get(socketPath);
  // The agent may have to wake a smart card or prompt the user.
  const timeout = Math.min(10_000, (connectDeadline * 2) / 3);
  const last = timedOutAgents.get(socketPath);
  const timedOutRecently = last !== undefined && last.until > Date.now() && last.timeout >= timeout;
  try {
    if (timedOutRecently) throw silent;
    return parseAnswer(await queryAgent(socketPath, timeout, signal));
  } catch (error) {
    if (error === silent && !timedOutRecently) timedOutAgents.set(socketPath, { timeout, until: Date.now() + 60_000 });
    skip(`the agent at ${socketPath}`, describeAgentError(error as NodeJS.ErrnoException, timeout));
    return [];
  }
}

/**
 * Makes key listings wait for a pending signature. The agent may prompt for each use of a key, and answers no other
 * request meanwhile.
 */
export function whileSigning<T>(socketPath: string, signing: Promise<T>): Promise<T> {
  const before = pendingSignatures.get(socketPath);
  const settled = Promise.allSettled([before, signing]).then(() => {
    if (pendingSignatures.get(socketPath) === settled) pendingSignatures.delete(socketPath);
  });
  pendingSignatures.set(socketPath, settled);
  return signing;
}

const pendingSignatures = new Map<string, Promise<void>>();

/** Agents that timed out, skipped up to `until` (ms since the epoch). Otherwise each host would wait for them twice. */
const timedOutAgents = new Map<string, { readonly timeout: number; readonly until: number }>();

const silent = new Error('no answer');

function describeAgentError(error: NodeJS.ErrnoException, timeout: number): string {
  if (error === silent) return `no answer within ${Number((timeout / 1000).toFixed(1))} seconds`;
  return error.code === 'ENOENT' ? 'no such socket' : (error.code ?? error.message);
}

/**
 * Returns the length-prefixed response, which is partial if the agent disconnects. Rejects with `silent` or the socket
 * error.
 */
function queryAgent(socketPath: string, timeout: number, signal: AbortSignal | undefined): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    const socket = connect(socketPath, () => socket.write(requestIdentities));
    const end = () => void socket.destroy();
    if (signal === undefined) socket.unref();
    if (signal?.aborted) end();
    onAbort(signal, end);
    socket.setTimeout(timeout, () => socket.destroy(silent));
    socket.on('error', reject);
    socket.on('close', () => {
      signal?.removeEventListener('abort', end);
      resolve(received);
    });
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length >= 4 && received.length >= 4 + received.readUInt32BE(0)) end();
    });
  });
}

/** Reads the length-prefixed strings of an SSH structure, one after the other. Throws RangeError past the end. */
export class StringReader {
  readonly #data: Buffer;
  #position: number;

  constructor(data: Buffer, start: number) {
    this.#data = data;
    this.#position = start;
  }

  next(): Buffer {
    const start = this.#position + 4;
    const end = start + this.#data.readUInt32BE(this.#position);
    if (end > this.#data.length) throw new RangeError('string past the end');
    this.#position = end;
    return this.#data.subarray(start, end);
  }

  skip(bytes: number): void {
    this.#position += bytes;
  }
}

function parseAnswer(answer: Buffer): AgentKey[] {
  if (answer[4] !== identitiesAnswer || answer.length < 9) return [];
  const reader = new StringReader(answer, 9);
  try {
    return Array.from({ length: Math.min(answer.readUInt32BE(5), 1000) }, () => {
      const blob = Buffer.from(reader.next());
      return { type: new StringReader(blob, 0).next().toString('latin1'), blob, comment: reader.next().toString() };
    });
  } catch {
    return [];
  }
}

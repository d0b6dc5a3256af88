import type { Outlet, Outlets } from './outlet.js';
import { pipeFilter } from './plain-copy.js';
import type { PassThroughResult, Sink } from './result.js';
import { terminalFilter } from './screen-copy.js';

/**
 * Streams a tool's output. If the reader closes the pipe, the sink throws and the tool gets time to exit, so that it
 * leaves no remote process behind.
 */
export async function streamToolOutput(
  { start, verbatim, writesFiles }: PassThroughResult,
  outlets: Outlets,
): Promise<number> {
  const filterFor = ({ terminal }: Outlet) =>
    verbatim === true ? undefined : terminal ? terminalFilter() : pipeFilter();
  const filters = { stdout: filterFor(outlets.stdout), stderr: filterFor(outlets.stderr) };
  let copied: Promise<unknown> = Promise.resolve();
  let sinkHasThrown = false;
  const copy = async (stream: 'stdout' | 'stderr', chunk: Uint8Array) => {
    await outlets[stream].write(filters[stream]?.take(chunk) ?? chunk);
    if (!outlets.stdout.closed) return;
    sinkHasThrown = true;
    throw new ReaderGone('the reader closed stdout');
  };
  const sink: Sink = (stream, chunk) => {
    const written = copy(stream, chunk);
    copied = Promise.all([copied, written]);
    // The caller may not await the sink; the failure is handled below.
    copied.catch(() => {});
    return written;
  };
  const finish = async (): Promise<void> => {
    await copied;
    await outlets.stdout.write(filters.stdout?.end() ?? '');
    await outlets.stderr.write(filters.stderr?.end() ?? '');
  };
  try {
    const ended = start(sink);
    const first = await Promise.race([ended, outlets.stdout.gone.then(() => 'gone' as const)]);
    if (first !== 'gone') {
      await finish();
      return first;
    }
    // A full disk also closes stdout, but unlike a closed pipe it is an error.
    const failure: unknown = await copied.catch((error: unknown) => error);
    const isWriteError = failure instanceof Error && !(failure instanceof ReaderGone);
    if (writesFiles === true) await ended;
    else if (sinkHasThrown || isWriteError) await waitAtMost(13_000, ended);
    if (isWriteError) throw failure;
    return 0;
  } catch (error) {
    if (error instanceof ReaderGone) return 0;
    // Flush any partial line. The original error matters more than a failure to write it.
    await finish().catch(() => {});
    throw error;
  }
}

/** Never shown. */
class ReaderGone extends Error {}

/** Waits for `ended`, at most `time` ms. TERM, KILL and detaching take up to twelve seconds on a busy host. */
async function waitAtMost(time: number, ended: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, time);
  });
  await Promise.race([ended, timeout]).finally(() => clearTimeout(timer));
}

import { Interrupted, NotPermitted, TimedOut, Unavailable } from '../errors.js';
import { stopwatch } from '../stopwatch.js';
import type { LineSettings } from './api-settings.js';
import { decompressed, readText } from './body.js';
import { limitTo } from './deadline.js';
import { serverOf } from './endpoint.js';
import { NoTokenNow } from './errors.js';
import { explainBody, explainExchange } from './exchange-errors.js';
import { parseJson } from './json.js';

/** A request to a server other than a broker: a form to POST or a document to GET. */
export interface WebRequest extends LineSettings {
  readonly url: string;
  readonly form?: Readonly<Record<string, string>>;
  readonly authorization?: string;
  readonly signal?: AbortSignal | undefined;
  readonly debug?: ((line: string) => void) | undefined;
}

export interface WebAnswer {
  readonly status: number;
  /** The parsed body; empty if it is not a JSON object. */
  readonly answer: Readonly<Record<string, unknown>>;
}

/**
 * Sends the request. Login depends on this server, so a failure throws NotPermitted, or NoTokenNow if it may be
 * temporary. Throws Interrupted when `signal` aborts.
 */
export async function webExchange(request: WebRequest): Promise<WebAnswer> {
  const { url, form, debug } = request;
  const method = form === undefined ? 'GET' : 'POST';
  // Show neither the query nor the form: both may contain secrets.
  const shown = `${method} ${url.replace(/\?.*/, '?…')}`;
  const elapsed = stopwatch();
  try {
    const found = await exchange(request, method, shown);
    debug?.(`${shown} -> ${found.status} (${Math.round(elapsed())} ms)`);
    return found;
  } catch (cause) {
    if (cause instanceof Interrupted) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    debug?.(`${shown} -> ${reason}`);
    const isAway = cause instanceof Unavailable || cause instanceof TimedOut;
    throw new (isAway ? NoTokenNow : NotPermitted)(`could not get a login token: ${reason}`, {
      hint: `the request was ${shown}`,
      cause,
    });
  }
}

async function exchange(request: WebRequest, method: 'GET' | 'POST', shown: string): Promise<WebAnswer> {
  const endpoint = serverOf(new URL(request.url));
  const { Transport } = await import('./transport.js');
  const transport = new Transport(endpoint, request);
  const limit = limitTo(30_000, request.signal, shown);
  try {
    const answer = await transport
      .send({ ...prepare(request), method, signal: limit.signal })
      .catch((error: unknown) => {
        throw limit.signal.aborted ? limit.signal.reason : explainExchange(error, endpoint, request);
      });
    const text = await readText(decompressed(answer), 1 << 20).catch((error: unknown) => {
      throw limit.signal.aborted ? limit.signal.reason : explainBody(error, endpoint);
    });
    return { status: answer.status, answer: objectIn(text) };
  } finally {
    limit.end();
    await transport.close();
  }
}

function prepare({ url, form, authorization }: WebRequest) {
  const { pathname, search } = new URL(url);
  return {
    target: pathname + search,
    headers: {
      accept: 'application/json',
      ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
      ...(authorization && { authorization }),
    },
    body: form && new URLSearchParams(form).toString(),
  };
}

function objectIn(text: string): Readonly<Record<string, unknown>> {
  try {
    const found = parseJson(text);
    return typeof found === 'object' && found !== null && !Array.isArray(found) ? { ...found } : {};
  } catch {
    // A gateway's error page; the status is enough.
    return {};
  }
}

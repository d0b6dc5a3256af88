import { stopwatch } from '../async/clock.ts';
import { Interrupted, NotPermitted, TimedOut, Unavailable } from '../errors.ts';
import { endpointFromUrl, type HttpConnectionSettings } from './api-settings.ts';
import { NoTokenNow } from './errors.ts';
import { decompressBody, readText, startDeadline } from './http-message.ts';
import { parseJson } from './json.ts';
import { explainBodyError, explainRequestError } from './transport-errors.ts';

/** A request to a server other than a broker: a form to POST or a document to GET. */
export interface WebRequest extends HttpConnectionSettings {
  readonly url: string;
  readonly form?: Readonly<Record<string, string>>;
  readonly authorization?: string;
  readonly signal?: AbortSignal | undefined;
  readonly debug?: ((line: string) => void) | undefined;
}

export interface WebResponse {
  readonly status: number;
  /** The parsed body; empty if it is not a JSON object. */
  readonly answer: Readonly<Record<string, unknown>>;
}

/**
 * Sends the request. Login depends on this server, so a failure throws NotPermitted, or NoTokenNow if it may be
 * temporary. Throws Interrupted when `signal` aborts.
 */
export async function sendWebRequest(request: WebRequest): Promise<WebResponse> {
  const { url, form, debug } = request;
  const method = form === undefined ? 'GET' : 'POST';
  // Show neither the query nor the form: both may contain secrets.
  const label = `${method} ${url.replace(/\?.*/, '?…')}`;
  const elapsed = stopwatch();
  try {
    const response = await send(request, method, label);
    debug?.(`${label} -> ${response.status} (${Math.round(elapsed())} ms)`);
    return response;
  } catch (cause) {
    if (cause instanceof Interrupted) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    debug?.(`${label} -> ${reason}`);
    const isTemporary = cause instanceof Unavailable || cause instanceof TimedOut;
    throw new (isTemporary ? NoTokenNow : NotPermitted)(`could not get a login token: ${reason}`, {
      hint: `the request was ${label}`,
      cause,
    });
  }
}

async function send(request: WebRequest, method: 'GET' | 'POST', label: string): Promise<WebResponse> {
  const endpoint = endpointFromUrl(new URL(request.url));
  const { Transport } = await import('./transport.ts');
  const transport = new Transport(endpoint, request);
  const limit = startDeadline(30_000, request.signal, label);
  try {
    const answer = await transport
      .send({ ...prepare(request), method, signal: limit.signal })
      .catch((error: unknown) => {
        throw limit.signal.aborted ? limit.signal.reason : explainRequestError(error, endpoint, request);
      });
    const text = await readText(decompressBody(answer), 1 << 20).catch((error: unknown) => {
      throw limit.signal.aborted ? limit.signal.reason : explainBodyError(error, endpoint);
    });
    return { status: answer.status, answer: parseObject(text) };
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

function parseObject(text: string): Readonly<Record<string, unknown>> {
  try {
    const parsed = parseJson(text);
    return typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed) ? { ...parsed } : {};
  } catch {
    // A gateway's error page; the status is enough.
    return {};
  }
}

import { CheckFailed, ConfigError, DataError, NotPermitted } from '../errors.ts';
import { ApiUnavailable, LoginRefused } from './errors.ts';
import { type ManagementApi, type Method, type Path, path, type RequestOptions } from './management-api.ts';
import { asRecord } from './shapes.ts';

/**
 * Guards against a reverse proxy that turns `%2F` into a slash, so that `vhosts/%2Fshop` reaches the virtual host
 * `shop`. It tests the address once: before a write to a name with a slash, or after an answer that lacks that name.
 */
export class SlashCheckedApi implements ManagementApi {
  readonly url: string;
  readonly #api: ManagementApi;
  #handling: SlashHandling | undefined;

  constructor(api: ManagementApi) {
    this.#api = api;
    this.url = api.url;
  }

  async request(method: Method, target: Path, options?: RequestOptions): Promise<unknown> {
    if (!hasSlash(target)) return this.#api.request(method, target, options);
    if (method !== 'GET') await this.#check(options);
    const answer = await this.#api.request(method, target, options).catch((error) => this.#rethrow(error, options));
    // The answer is an object, a list, or a page of a list.
    if (method === 'GET' && !confirms([asRecord(answer).items ?? answer].flat(), target)) await this.#check(options);
    return answer;
  }

  async *stream(method: Method, target: Path, options?: RequestOptions): AsyncGenerator<Uint8Array, void> {
    if (!hasSlash(target)) return yield* this.#api.stream(method, target, options);
    await this.#check(options);
    try {
      yield* this.#api.stream(method, target, options);
    } catch (error) {
      await this.#rethrow(error, options);
    }
  }

  async *items(target: Path, options?: RequestOptions): AsyncGenerator<readonly unknown[], void> {
    if (!hasSlash(target)) return yield* this.#api.items(target, options);
    let isEmpty = true;
    // Doubtful rows wait for the end of the list: unread lists could occupy every connection that the test needs.
    const held: (readonly unknown[])[] = [];
    try {
      for await (const rows of this.#api.items(target, options)) {
        if (rows.length === 0) continue;
        isEmpty = false;
        if (held.length === 0 && (this.#handling !== undefined || confirms(rows, target))) yield rows;
        else held.push(rows);
      }
    } catch (error) {
      await this.#rethrow(error, options);
    }
    if (held.length > 0 || (isEmpty && !confirms([], target))) await this.#check(options);
    yield* held;
  }

  close(): Promise<void> {
    return this.#api.close();
  }

  /** Requests do not share a pending test, because each has its own signal and deadline. */
  async #check(options: RequestOptions | undefined): Promise<void> {
    const handling = this.#handling ?? (await testSlashHandling(this.#api, options));
    if (handling === 'decodes') throw slashError(this.url, handling);
    this.#handling = handling;
  }

  /** A refusal may concern another object, or come from the proxy itself. */
  async #rethrow(error: unknown, options: RequestOptions | undefined): Promise<never> {
    if (isRefusal(error) || isForeignAnswer(error)) await this.#check(options);
    throw this.#handling === 'refuses' && isForeignAnswer(error) ? slashError(this.url, 'refuses') : error;
  }
}

const testPath = path`whoami%2F`;
const hasSlash = (target: string): boolean => target.includes('%2F') && target !== testPath;

/** True if the rows show that the broker got the names of the path. */
function confirms(rows: readonly unknown[], target: Path): boolean {
  // Without its last segment, such a path lists all virtual hosts. If that list is empty, so is the list of `/`.
  if (rows.length === 0) return /^[a-z-]+\/%2F$/.test(target);
  const [first, ...others] = target.split('/').filter(hasSlash).map(decodeURIComponent);
  return rows.every((row) => {
    const { vhost, queue, name } = asRecord(row);
    return (vhost ?? asRecord(queue).vhost ?? name) === first && others.every((other) => other === name);
  });
}

export type SlashHandling = 'keeps' | 'decodes' | 'refuses';

/**
 * Finds out what happens to `%2F` on the way. The broker refuses `whoami%2F` and answers `whoami/` for every user.
 * Throws API errors; ApiUnavailable is never `reached`, because the test changes nothing.
 */
export async function testSlashHandling(api: ManagementApi, options: RequestOptions = {}): Promise<SlashHandling> {
  const { body: _body, chunks: _chunks, query: _query, headers: _headers, asText: _asText, ...limits } = options;
  const ask = async (target: Path) => {
    try {
      return 'tags' in asRecord(await api.request('GET', target, limits)) ? 'user' : 'other';
    } catch (error) {
      if (isForeignAnswer(error)) return 'foreign';
      if (isRefusal(error)) return 'other';
      if (!(error instanceof ApiUnavailable) || !error.reached) throw error;
      const { why, message, hint } = error;
      throw new ApiUnavailable(why, message, { reached: false, cause: error, hint });
    }
  };
  const answer = await ask(testPath);
  if (answer === 'user') return 'decodes';
  return answer === 'foreign' && (await ask(path`whoami`)) === 'user' ? 'refuses' : 'keeps';
}

const isRefusal = (error: unknown): boolean =>
  error instanceof DataError ||
  error instanceof CheckFailed ||
  (error instanceof NotPermitted && !(error instanceof LoginRefused));

const isForeignAnswer = (error: unknown): boolean =>
  error instanceof ApiUnavailable && (error.why === 'not-management' || error.why === 'not-json');

/** Returns the error for such a proxy. Its hint has the settings for the URL's path prefix. */
export function slashError(url: string, handling: Exclude<SlashHandling, 'keeps'>): ConfigError {
  const prefix = new URL(url).pathname.replace(/\/$/, '');
  const problem =
    handling === 'decodes'
      ? 'turns %2F into a slash, so requests would reach the wrong virtual host or object'
      : 'refuses paths with %2F, so no name with a slash can be reached';
  const hint = [
    "Use a node's own address, or correct the proxy.",
    `nginx, in location ${prefix}/ (no slash after the port):`,
    ...(prefix === ''
      ? ['  proxy_pass http://NODE:15672;']
      : [`  if ($request_uri ~ "^${prefix}(/.*)") {`, '    proxy_pass http://NODE_IP:15672$1;', '  }']),
    'Apache, in the VirtualHost:',
    '  AllowEncodedSlashes NoDecode',
    `  ProxyPass ${prefix}/ http://NODE:15672/ nocanon`,
  ];
  return new ConfigError(`the proxy at ${url} ${problem}`, { hint: hint.join('\n'), exitCode: 69 });
}

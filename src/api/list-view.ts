import type { ManagementApi, Path, RequestOptions } from './management-api.ts';

/** Returns a view of `api` in which `answer` gets each GET first. If it gives no list, the request is sent as it is. */
export const withListsFrom = (
  api: ManagementApi,
  answer: (target: Path, options: RequestOptions) => Promise<readonly unknown[] | undefined>,
): ManagementApi => ({
  url: api.url,
  request: async (method, target, options) =>
    (method === 'GET' && (await answer(target, options ?? {}))) || api.request(method, target, options),
  async *items(target, options) {
    const list = await answer(target, options ?? {});
    yield* list === undefined ? api.items(target, options) : [list];
  },
  stream: (method, target, options) => api.stream(method, target, options),
  close: () => api.close(),
});

/** A list with totals asks every queue, and may take this much longer for each. */
export const msPerQueue = 5;

/** Extends the deadline of a caller who does not know that the server works through `length` objects. */
export const withTimeFor = (length: number, options: RequestOptions): RequestOptions =>
  options.deadline === undefined ? options : { ...options, deadline: options.deadline + msPerQueue * length };

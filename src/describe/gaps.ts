import type { ManagementApi } from '../api/management-api.js';
import { asUnknown } from '../errors.js';

/** Collects what a screen cannot show, and why. One part that fails must not take the others with it. */
export class Gaps {
  readonly all: { readonly subject: string; readonly reason: string }[] = [];

  add(subject: string, reason: string): undefined {
    this.all.push({ subject, reason });
  }

  /** Resolves to undefined if the request fails. Throws only Interrupted. */
  read<T>(subject: string, request: () => Promise<T>): Promise<T | undefined> {
    return request().catch((error: Error) => asUnknown(error) ?? this.add(subject, error.message));
  }
}

/** Limits each request, in ms. The statistics wait for a frozen node until its peers give it up. */
export const withDeadline = (api: ManagementApi, deadline = 10_000): ManagementApi => ({
  url: api.url,
  request: (method, path, options) => api.request(method, path, { deadline, ...options }),
  stream: (method, path, options) => api.stream(method, path, { deadline, ...options }),
  items: (path, options) => api.items(path, { deadline, ...options }),
  close: () => api.close(),
});

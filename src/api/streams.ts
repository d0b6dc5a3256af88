import { DataError, NotFound } from '../errors.ts';
import { type ManagementApi, type Path, path } from './management-api.ts';
import { expectList, expectObject } from './shapes.ts';

/** A stream consumer or publisher; their counter fields differ. Up to 5 s old. */
export interface StreamClient {
  readonly queue?: { readonly name?: string };
  readonly connection_details?: { readonly name?: string; readonly node?: string };
  readonly [field: string]: unknown;
}

/** A stream's tracking data, by client name. */
export interface StreamTracking {
  readonly offsets?: Readonly<Record<string, number>>;
  readonly writers?: Readonly<Record<string, number>>;
}

/**
 * Lists consumers or publishers that use the stream protocol. Throws NotFound if the virtual host does not exist or
 * rabbitmq_stream_management is disabled.
 */
export async function listStreamClients(
  api: ManagementApi,
  kind: 'consumers' | 'publishers',
  vhost: string,
): Promise<readonly StreamClient[]> {
  return expectList(api, await getFromPlugin(api, path`stream/${kind}/${vhost}`));
}

/** Throws NotFound if the stream does not exist, the version is below 3.13, or rabbitmq_stream_management is disabled. */
export async function getStreamTracking(api: ManagementApi, vhost: string, stream: string): Promise<StreamTracking> {
  return expectObject(api, await getFromPlugin(api, path`stream/${vhost}/${stream}/tracking`));
}

/** A super stream's definition: a partition count or comma-separated binding keys, and the arguments for its streams. */
export interface SuperStream {
  readonly partitions?: number;
  readonly 'binding-keys'?: string;
  readonly arguments: Readonly<Record<string, string>>;
}

/**
 * Creates a super stream (since 4.1.1). Throws DataError with the server's reason if rejected, NotPermitted if the user
 * lacks permissions, and a missing-route error if rabbitmq_stream_management is disabled.
 */
export async function addSuperStream(
  api: ManagementApi,
  vhost: string,
  name: string,
  superStream: SuperStream,
): Promise<void> {
  await api.request('PUT', path`stream/super-streams/${vhost}/${name}`, { body: superStream });
}

/** Maps 400 to NotFound: with the plugin disabled, the static page handler rejects a path with %2F. */
async function getFromPlugin(api: ManagementApi, target: Path): Promise<unknown> {
  try {
    return await api.request('GET', target);
  } catch (cause) {
    throw cause instanceof DataError ? new NotFound('Not Found', { cause }) : cause;
  }
}

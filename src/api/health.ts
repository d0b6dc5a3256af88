import { CheckFailed, DataError, NotFound } from '../errors.ts';
import { ApiRefused, ApiUnavailable } from './errors.ts';
import { type ManagementApi, type Path, path } from './management-api.ts';
import { getListeners, listenerPlace } from './overview.ts';
import { asRecord, expectObject } from './shapes.ts';

/** A resource alarm as the server reports it. Both fields should be names but are not validated. */
export interface RaisedAlarm {
  readonly node?: unknown;
  readonly resource?: unknown;
}

/** The result of a check, with the server's details on failure. */
export interface HealthCheckResponse {
  readonly ok: boolean;
  readonly answer: Readonly<Record<string, unknown>>;
}

/**
 * Runs a health check on the node behind `api`. Throws NotFound if its version lacks the check, which says nothing
 * about its health. Throws ApiUnavailable if something else answers, such as an overloaded proxy with 503.
 */
export async function healthCheck(api: ManagementApi, check: Path): Promise<HealthCheckResponse> {
  try {
    const answer = expectObject<Readonly<Record<string, unknown>>>(api, await api.request('GET', check));
    if (answer.status === 'ok') return { ok: true, answer };
  } catch (error) {
    if (!(error instanceof ApiRefused) || error.answer.status !== 'failed') throw error;
    return { ok: false, answer: error.answer };
  }
  throw new ApiUnavailable('not-management', `${api.url} did not return a RabbitMQ health check result`, {
    reached: true,
    hint: 'check the URL',
  });
}

/**
 * Returns the alarms of the whole cluster; empty only if the check passes. Throws like `healthCheck`, and CheckFailed
 * with the server's reason if the check fails without naming an alarm.
 */
export async function checkAlarms(api: ManagementApi): Promise<readonly RaisedAlarm[]> {
  const { ok, answer } = await healthCheck(api, path`health/checks/alarms`);
  if (ok) return [];
  const { alarms, reason } = answer;
  if (Array.isArray(alarms) && alarms.length > 0) return alarms.map(asRecord);
  throw new CheckFailed(String(reason ?? `${api.url} reports alarms but does not list them`));
}

/**
 * Returns the verdict, or undefined if this version lacks the check. The server then answers 404, or 400 from its
 * static page handler if the path contains %2F (seen on 4.0.5).
 */
export async function healthCheckIfSupported(
  api: ManagementApi,
  check: Path,
): Promise<HealthCheckResponse | undefined> {
  try {
    return await healthCheck(api, check);
  } catch (error) {
    if (error instanceof NotFound || (error instanceof DataError && check.includes('%2F'))) return undefined;
    throw error;
  }
}

/**
 * Returns the `expired` listeners of the certificate check. Since 4.3.7 its answer lacks `certfile` and `cacertfile`, so
 * they come from the node's listeners. They stay absent without the tag monitoring or statistics. Throws API errors.
 */
export async function expiringListeners(
  api: ManagementApi,
  { expired }: HealthCheckResponse['answer'],
): Promise<readonly Readonly<Record<string, unknown>>[]> {
  const found = Array.isArray(expired) ? expired.map(asRecord) : [];
  if (found.every(namesItsFiles)) return found;
  const listeners = await getListeners(api);
  return found.map((one) => {
    const own = listeners.find(
      ({ node, port, ip_address }) => node === one.node && port === one.port && ip_address === one.interface,
    );
    const { certfile, cacertfile = '' } = asRecord(own?.socket_opts);
    return certfile === undefined ? one : { certfile, cacertfile, ...one };
  });
}

export const namesItsFiles = (listener: object): boolean => 'certfile' in listener || 'cacertfile' in listener;

/** `port 5671` or `the socket PATH`, for a listener of `expiringListeners`. */
export const placeOfExpiring = ({ port, interface: address }: Readonly<Record<string, unknown>>): string =>
  listenerPlace({ port: Number(port), ip_address: String(address) });

/**
 * Reads `certfile_expires_on` of the certificate check: a date or the broker's complaint for each entry of the file. A
 * complaint is `{"error": TEXT}`, alone or in the list; a node tool may print `["error", TEXT]`.
 */
export function expiryTexts(reported: unknown): readonly string[] {
  if (Array.isArray(reported)) return reported.filter((item) => item !== 'error').flatMap(expiryTexts);
  if (typeof reported === 'object' && reported !== null) return Object.values(reported).flatMap(expiryTexts);
  return reported === undefined || reported === null ? [] : [String(reported)];
}

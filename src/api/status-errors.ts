import { DataError, NotFound, NotOverHttp, NotPermitted, UnexplainedRefusal } from '../errors.ts';
import { commandOnMachine, connectHelp, leftoverSecretHint, lines, usesContainers } from '../text/advice.ts';
import { hideSecrets } from '../text/hide-secrets.ts';
import {
  AccessRefused,
  ApiRefused,
  ApiUnavailable,
  closedVhostsError,
  LoginRefused,
  LoopbackOnly,
  TagNeeded,
  type UnavailableReason,
} from './errors.ts';
import { parseJson, printJson } from './json.ts';
import { vhostOfPath } from './management-api.ts';
import { proxyAuthError } from './proxy.ts';
import { responseExcerpt } from './transport-errors.ts';

/** Details of a refused request, for the error message. */
export interface RefusedRequest {
  readonly status: number;
  readonly text: string;
  readonly location: string | undefined;
  /** The header `Server`. */
  readonly server: string | undefined;
  /** `mq1:15671`. */
  readonly where: string;
  /** `GET /api/overview`, with secrets redacted. */
  readonly request: string;
  readonly path: string;
  /** Undefined with a token: only the server knows the token's user. */
  readonly username: string | undefined;
  readonly credentialsGiven: boolean;
}

/** Returns the error for a non-2xx response. */
export function explainRefusal(refusal: RefusedRequest): Error {
  const { status, where, request } = refusal;
  const answer = parseErrorBody(refusal.text);
  const reason = extractReason(answer);
  const unavailable = (why: UnavailableReason, message: string, hint?: string) =>
    new ApiUnavailable(why, message, { reached: true, status, hint });

  if (status >= 300 && status < 400) {
    const target = redactLocation(refusal.location);
    return unavailable(
      'not-management',
      `${where} redirects ${request}${target && ` to ${target}`}`,
      'redirects are not followed because they could leak the password: set url to the correct address',
    );
  }
  if (status === 401) return explainUnauthorized(refusal, reason, answer);
  if (status === 403) return new NotPermitted(`${where} does not allow ${request}: ${reason ?? 'forbidden'}`);
  if (status === 404) {
    // This may also be a closed virtual host: `tellingForbiddenFromMissing` decides that.
    if (isRabbitsNotFound(answer, refusal.server) && !universalPaths.has(refusal.path))
      return new NotFound(reason ?? 'Not Found');
    return unavailable(
      'not-management',
      `${where} has no Management HTTP API at this address`,
      `check the URL’s path prefix and that rabbitmq_management is enabled. To enable it, ${commandOnMachine(where.replace(/:\d+$/, ''), ['rabbitmq-plugins', 'enable', 'rabbitmq_management'])}`,
    );
  }
  if (status === 407) return proxyAuthError(`in front of ${where}`);
  if (status === 408) return unavailable('timeout', `${where} did not receive the request in time`);
  if (status === 429) return unavailable('busy', `${where} is receiving too many requests`, 'try again later');
  if (status === 503 && answer?.status !== 'failed' && !(refusesWith503.test(refusal.path) && reason !== undefined)) {
    return unavailable(
      'server',
      `${where} is not available: ${reason ?? (responseExcerpt(refusal.text) || 'HTTP 503')}`,
    );
  }
  if (status === 500 && failsWith500.test(refusal.path) && reason !== undefined) {
    return new ApiRefused(reason, { status, answer: { status: 'failed', reason } });
  }
  if (status >= 500 && status !== 503) {
    const detail = reason ?? responseExcerpt(refusal.text);
    return unavailable(
      'server',
      `${where} failed to answer ${request}: HTTP ${status}${detail && `, ${detail}`}`,
      'see the node’s log for details',
    );
  }
  if ([405, 409, 412, 503].includes(status)) {
    return new ApiRefused(reason ?? `${where} refused ${request}: HTTP ${status}`, { status, answer: answer ?? {} });
  }
  if (answer === undefined && refusal.text.trim() !== '') {
    return unavailable(
      'not-management',
      `${where} does not look like RabbitMQ's management API: HTTP ${status}, ${responseExcerpt(refusal.text)}`,
      /https port/i.test(refusal.text) ? `url = "https://${where}"` : 'check the URL',
    );
  }
  if (/^Stats in management UI are disabled/.test(reason ?? '')) {
    return new NotOverHttp(`${where} has statistics disabled, and this request needs them`);
  }
  // Publishing reports denied access with 400; all other endpoints use 401.
  if (/^403 ACCESS_REFUSED .* refused for user /s.test(reason ?? '')) {
    return accessRefused(`${where} refused ${request}: ${reason}`, refusal.username);
  }
  if (status === 400 && reason === undefined) return new UnexplainedRefusal(`${where} refused ${request}: HTTP 400`);
  return new DataError(reason ?? `${where} refused ${request}: HTTP ${status}`, {
    ...(status === 413 || /size limit/i.test(reason ?? '')
      ? { hint: 'the limit is management.http.max_body_size' }
      : {}),
  });
}

/**
 * True if a refusal that came through a forward proxy is not RabbitMQ's. The broker's server is Cowboy, and its errors
 * are JSON with a reason, or empty. It never answers 403, 502, 503 or 504 without a body.
 */
export function isProxyPage(status: number, server: string | undefined, text: string): boolean {
  if (status < 400 || status === 401 || status === 407 || isBroker(server)) return false;
  const answer = parseErrorBody(text);
  if (answer?.reason !== undefined || answer?.status === 'failed') return false;
  return [403, 502, 503, 504].includes(status) || (answer === undefined && text.trim() !== '');
}

/**
 * Returns the tag that the request needs, or undefined if the refusal is not about a tag. The server names only the
 * first tag it checked (management for a user without tags), and none on endpoints open to policymakers.
 */
function requiredTag(request: string, path: string, reason: string): string | undefined {
  // Any user who can log in can list policies.
  const onlyLists = request.startsWith('GET ') && /^policies(\/[^/]+)?$/.test(path);
  if (/^(policies|parameters|global-parameters)(\/|$)/.test(path) && !onlyLists)
    return /^not administrator user$/i.test(reason) ? 'administrator' : 'policymaker';
  // Any user may close their own connections.
  if (request.startsWith('DELETE ') && path.startsWith('connections/')) return 'administrator';
  // Since 4.3, restarting shovels and links needs policymaker, and listing them needs monitoring. administrator covers
  // both.
  const restarts = request.startsWith('DELETE ') && /^(shovels|federation-links)\//.test(path);
  if (!/^not \w+ user$/i.test(reason)) return restarts ? 'administrator' : undefined;
  if (/administrator/i.test(reason)) return 'administrator';
  if (/monitor/i.test(reason)) return 'monitoring';
  if (administratorPaths.test(path)) return 'administrator';
  return /^nodes(\/|$)/.test(path) ? 'monitoring' : 'management';
}

const administratorPaths =
  /^(users|permissions|topic-permissions|definitions|cluster-name|operator-policies\/[^/]+\/[^/]+|vhosts\/.+)(\/|$)/;

/** Paths where 503 rejects only this request: no such queue, no such node, publishing during an alarm. */
const refusesWith503 = /^queues\/quorum\/|^exchanges\/.*\/publish$/;

/** 3.8.9 reports an unhealthy node with 500, 3.10.8 with 503. */
const failsWith500 = /^healthchecks\/node\//;

/** Endpoints that every version has, so a 404 cannot mean a missing object. */
const universalPaths = new Set([
  'overview',
  'whoami',
  'nodes',
  'queues',
  'vhosts',
  'users',
  'permissions',
  'definitions',
]);

type ErrorBody = Readonly<Record<string, unknown>>;

/** Gateways also send 404 with a JSON body. That must not be mistaken for an empty list or a deleted object. */
function isRabbitsNotFound(answer: ErrorBody | undefined, server: string | undefined): boolean {
  return answer?.reason !== undefined && (isBroker(server) || notFoundErrors.has(String(answer.error)));
}

const isBroker = (server: string | undefined): boolean => /cowboy/i.test(server ?? '');

/** The broker's words in `error`, for an answer whose header `Server` a reverse proxy has replaced. */
const notFoundErrors = new Set(['Object Not Found', 'Not Found', 'not_found']);

function explainUnauthorized(
  refusal: RefusedRequest,
  reason: string | undefined,
  answer: ErrorBody | undefined,
): Error {
  const { where, username, credentialsGiven, request, path } = refusal;
  const user = username === undefined ? 'the user of the token' : `user "${username}"`;
  if (answer?.error !== 'not_authorized' && reason !== undefined && !/login failed|localhost/i.test(reason)) {
    const message = `${user} is not allowed to ${request} on ${where}: ${reason}`;
    const tag = requiredTag(request, path, reason);
    if (tag === undefined && reason.endsWith('access virtual host')) return closedVhost(refusal);
    if (tag === undefined) return accessRefused(message, username);
    const requirement =
      tag === 'policymaker' ? `${tag} and permissions in the virtual host, or the tag administrator` : tag;
    return new TagNeeded(message, { tag: requirement, username });
  }
  if (!credentialsGiven) {
    return new LoginRefused(`${where} does not accept guest with the default password`, {
      credentialsGiven,
      hint: `Name a user with --username, and give its password at the prompt or with --password-file.\nBy default, guest may log in only from the node’s own machine. For other ways: ${connectHelp}`,
    });
  }
  if (/localhost/i.test(reason ?? '')) {
    return new LoopbackOnly(`${user} may log in to ${where} only from the node’s own machine`, {
      credentialsGiven,
      hint: `name another user with --username${usesContainers() ? '' : ', or connect through SSH with --tunnel'}`,
    });
  }
  if (username === undefined) {
    return new LoginRefused(`${where} refused the token`, {
      credentialsGiven,
      hint: lines(
        'the token has expired, has an unknown signing key or is for another audience (auth_oauth2.resource_server_id); see the node’s log',
        leftoverSecretHint('token'),
      ),
    });
  }
  return new LoginRefused(`${where} refused the login of ${user}`, {
    credentialsGiven,
    hint: lines(
      leftoverSecretHint('password'),
      `the user name (--username) or the password is wrong; for their sources: ${connectHelp}`,
    ),
  });
}

function closedVhost({ path, request, where, username }: RefusedRequest): AccessRefused {
  const vhost = vhostOfPath(path);
  return vhost === undefined
    ? accessRefused(`${where} refused ${request}: the user has no permissions in the virtual host`, username)
    : closedVhostsError(username, [vhost]);
}

const accessRefused = (message: string, username: string | undefined): AccessRefused =>
  new AccessRefused(message, { username, hint: 'over HTTP, the user’s permissions in the virtual host apply' });

function parseErrorBody(text: string): ErrorBody | undefined {
  try {
    const answer = parseJson(text);
    return typeof answer === 'object' && answer !== null && !Array.isArray(answer) ? (answer as ErrorBody) : undefined;
  } catch {
    return undefined;
  }
}

function extractReason(answer: ErrorBody | undefined): string | undefined {
  const reason = answer?.reason ?? answer?.error;
  return reason === undefined || reason === null ? undefined : hideSecrets(decodeReason(reason));
}

/** RabbitMQ escapes its reasons for HTML, and writes Erlang tuples as lists and Erlang strings as lists of codes. */
export function decodeReason(reason: unknown): string {
  if (Array.isArray(reason)) {
    const isText = reason.length > 0 && reason.every((item) => Number.isInteger(item) && item >= 32 && item < 0x110000);
    return isText ? decodeReason(String.fromCodePoint(...reason)) : reason.map(decodeReason).join(', ');
  }
  if (typeof reason !== 'string') return printJson(reason);
  const text = reason
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll('&quot;', '"')
    .replaceAll('&amp;', '&');
  // Strip terminal control characters, but keep line breaks: some reasons contain them.
  return withoutErlangQuotes(text)
    .replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g, '')
    .trim();
}

/** Some reasons are a binary as Erlang prints it: `<<"…\\n…">>`. */
function withoutErlangQuotes(text: string): string {
  const inner = /^<<"(.*)">>$/s.exec(text)?.[1];
  return inner === undefined
    ? text
    : inner.replace(/\\(.)/gs, (_all, character) => (character === 'n' ? '\n' : character));
}

function redactLocation(location: string | undefined): string {
  return location === undefined ? '' : responseExcerpt(location.replace(/[^/@]*@/, '').replace(/[?#].*/, ''));
}

import { CheckFailed, type ErrorFacts, NotPermitted, TimedOut, Unavailable } from '../errors.ts';
import { commandToType, lines, usernameOrigin } from '../text/advice.ts';
import { andMore, joinFirst } from '../text/first-few.ts';

/**
 * Why an API is unavailable:
 * - `refused`: nothing listens on the port
 * - `unreachable`: no route to the host
 * - `name`: the host name does not resolve
 * - `timeout`: no connection in time
 * - `tls`: no TLS, or an untrusted certificate
 * - `cut`: the connection closed before the response ended
 * - `not-json`, `not-management`: another service answers
 * - `server`: HTTP 5xx
 * - `busy`: HTTP 429
 */
export type UnavailableReason =
  'refused' | 'unreachable' | 'name' | 'timeout' | 'tls' | 'cut' | 'not-json' | 'not-management' | 'server' | 'busy';

export class ApiUnavailable extends Unavailable {
  readonly why: UnavailableReason;
  /** The HTTP status, if an answer came. */
  readonly status: number | undefined;

  constructor(why: UnavailableReason, message: string, facts: ErrorFacts & { reached: boolean; status?: number }) {
    super(message, facts);
    this.why = why;
    this.status = facts.status;
  }
}

/** The forward proxy failed or refused, which says nothing about the node behind it. */
export class ProxyFailed extends ApiUnavailable {}

/** Timed out before connecting: packets are dropped, or the machine is off. */
export class NoConnectionInTime extends TimedOut {}

/** HTTP 401: the server rejects the credentials. */
export class LoginRefused extends NotPermitted {
  /** False if guest/guest was only the default. */
  readonly credentialsGiven: boolean;

  constructor(message: string, facts: ErrorFacts & { readonly credentialsGiven: boolean }) {
    super(message, facts);
    this.credentialsGiven = facts.credentialsGiven;
  }
}

/** The user may log in only from the node's own machine. */
export class LoopbackOnly extends LoginRefused {
  override readonly name = 'LoginRefused';
}

/** The token provider is temporarily unavailable, so no node can be queried. */
export class NoTokenNow extends NotPermitted {}

/** The user lacks permissions in the virtual host, or the object is reserved for the server. */
export class AccessRefused extends NotPermitted {
  /** Undefined with a token. */
  readonly username: string | undefined;
  /** The user may set its own permissions. */
  readonly isAdministrator: boolean;

  constructor(
    message: string,
    facts: ErrorFacts & { readonly username: string | undefined; readonly isAdministrator?: boolean },
  ) {
    super(message, facts);
    this.username = facts.username;
    this.isAdministrator = facts.isAdministrator ?? false;
  }
}

/** The hint for an administrator who lacks permissions: the tag grants none. */
export const ownPermissionsHint = (username: string, vhost: string): string =>
  `The tag administrator gives no access to queues and exchanges. To give yourself all permissions there: ${commandToType('set_permissions', [username, '.*', '.*', '.*'], { vhost })}`;

/** The error for virtual hosts in which the user has no permissions at all. `username` is undefined with a token. */
export function closedVhostsError(
  username: string | undefined,
  vhosts: readonly string[],
  lead = '',
  doubt = '',
): AccessRefused {
  const sorted = vhosts.toSorted();
  const names = joinFirst(
    sorted.map((vhost) => JSON.stringify(vhost)),
    5,
  );
  const user = username === undefined ? 'the user of the token' : `user "${username}"`;
  const message = `${lead}${user} has no permissions in virtual host${vhosts.length === 1 ? '' : 's'} ${names}${doubt}`;
  if (username === undefined)
    return new AccessRefused(message, {
      username,
      hint: `The token needs a scope such as rabbitmq.read:${encodeURIComponent(sorted[0] ?? '')}/*`,
    });
  const grant = (vhost: string) =>
    commandToType('set_permissions', [username, '^$', '^$', '^$'], { vhost, username: 'ADMINISTRATOR' });
  const hint = lines(
    'An administrator can grant access without any right to configure, write or read:',
    ...sorted.slice(0, 5).map(grant),
    ...andMore(vhosts.length - 5),
  );
  return new AccessRefused(message, { username, hint });
}

/** The user lacks the tag that this request needs. Other requests of the same command may need a different tag. */
export class TagNeeded extends NotPermitted {
  readonly tag: string;
  /** Undefined with a token. */
  readonly username: string | undefined;

  /** `tag` is display text: a further condition may follow the tag's name. */
  constructor(
    message: string,
    facts: { readonly tag: string; readonly username: string | undefined; cause?: unknown },
  ) {
    const { tag, username, cause } = facts;
    super(message, { hint: tagHint(tag, username), cause });
    this.tag = tag;
    this.username = username;
  }

  /** Returns a copy that names the tag needed for the whole task. */
  withTag(tag: string): TagNeeded {
    return new TagNeeded(this.message, { tag, username: this.username, cause: this });
  }
}

/** Returns a hint on how to continue as a user with the tag. `username` is undefined with a token. */
export function tagHint(tag: string, username: string | undefined): string {
  const [tagName = tag] = tag.split(' ');
  if (username === undefined)
    return `the user needs the tag ${tag}: a scope such as rabbitmq.tag:${tagName} in the token`;
  const origin = usernameOrigin();
  const grantCommand = commandToType('set_user_tags', [username, tagName], { username: 'ADMINISTRATOR' });
  return lines(
    `the user needs the tag ${tag}`,
    `log in as a user with that tag: use --username${origin === undefined ? '' : ` or replace "${username}" where it is set: ${origin}`}`,
    `or have an administrator give "${username}" that tag (this replaces its current tags): ${grantCommand}`,
  );
}

/** The server accepted the login but refused the request: HTTP 405, 409, 412, or 503 from a health check. */
export class ApiRefused extends CheckFailed {
  readonly status: number;
  /** The parsed answer: a health check puts its details there. */
  readonly answer: Readonly<Record<string, unknown>>;

  constructor(
    message: string,
    facts: ErrorFacts & { readonly status: number; readonly answer: Readonly<Record<string, unknown>> },
  ) {
    super(message, facts);
    this.status = facts.status;
    this.answer = facts.answer;
  }
}

/**
 * True if the connection closed before the response arrived. RabbitMQ's HTTP server closes it when a request takes a
 * minute (Cowboy's `idle_timeout`; management.tcp.idle_timeout).
 */
export const isConnectionLost = (error: unknown): error is ApiUnavailable =>
  error instanceof ApiUnavailable && error.why === 'cut';

import { basicAuthHeader } from '../api/authorization.ts';
import { NoTokenNow } from '../api/errors.ts';
import { sendWebRequest, type WebResponse } from '../api/web-request.ts';
import { type ErrorFacts, NotPermitted } from '../errors.ts';
import { environmentProxy } from './flags-and-env.ts';
import type { OAuthClient } from './layer.ts';
import { isToken, readSecretFromSource } from './secrets.ts';
import type { ProcessContext } from './settings.ts';

type Form = Readonly<Record<string, string>>;

/**
 * The token server of one client. All methods throw NotPermitted if a request fails, or NoTokenNow if the failure may
 * be temporary.
 */
export class TokenServer {
  readonly client: OAuthClient;
  readonly #origin: string;
  readonly #context: ProcessContext;
  #described: WebResponse['answer'] | undefined;

  constructor(client: OAuthClient, origin: string, context: ProcessContext) {
    this.client = client;
    this.#origin = origin;
    this.#context = context;
  }

  /** Requests a token. Throws OAuthRefused with the server's error code. */
  async grant(form: Form): Promise<TokenGrant> {
    const url = this.client.tokenUrl ?? (await this.#address('token_endpoint'));
    const answer = await this.#post(url, form);
    const { access_token: accessToken, expires_in: lifetime, refresh_token: refreshToken } = answer;
    if (typeof accessToken !== 'string' || !isToken(accessToken)) {
      throw new NotPermitted(`${url} did not return a token`, { hint: 'check token_url or issuer' });
    }
    const seconds = Number(lifetime);
    return {
      accessToken,
      ...(lifetime !== undefined && seconds > 0 && { expiresAt: Date.now() + seconds * 1000 }),
      ...(typeof refreshToken === 'string' && { refreshToken }),
    };
  }

  /** Starts a device login (RFC 8628). */
  async askForDevice(form: Form): Promise<WebResponse['answer']> {
    return this.#post(this.client.deviceUrl ?? (await this.#address('device_authorization_endpoint')), form);
  }

  async #post(url: string, form: Form): Promise<WebResponse['answer']> {
    const { status, answer } = await this.#exchange(url, await this.#identified(form));
    if (status < 300) return answer;
    const serverError = [answer.error, answer.error_description].filter((word) => typeof word === 'string').join(': ');
    const message = `${url} did not issue a token to client "${this.client.clientId}": ${serverError || `HTTP ${status}`}`;
    if (isTemporaryFailure(status)) throw new NoTokenNow(message);
    throw new OAuthRefused(message, {
      error: typeof answer.error === 'string' ? answer.error : '',
      hint: `check the client, secret and scopes of ${this.#origin}`,
    });
  }

  /** Adds client authentication. A client without a secret sends only its id (RFC 6749, 2.3.1 and 3.2.1). */
  async #identified(form: Form): Promise<{ readonly form: Form; readonly authorization?: string }> {
    const { clientId, clientSecret, clientAuth } = this.client;
    if (clientSecret === undefined) return { form: { client_id: clientId, ...form } };
    const setting = { value: clientSecret, origin: this.#origin };
    const secret = await readSecretFromSource(setting, 'client secret', this.#context.env);
    if (clientAuth === 'post') return { form: { client_id: clientId, client_secret: secret, ...form } };
    return { form, authorization: basicAuthHeader(formEncoded(clientId), formEncoded(secret)) };
  }

  async #address(name: 'token_endpoint' | 'device_authorization_endpoint'): Promise<string> {
    const url = `${this.client.issuer?.replace(/\/+$/, '')}/.well-known/openid-configuration`;
    this.#described ??= await this.#describe(url);
    const address = this.#described[name];
    const setting = name === 'token_endpoint' ? 'token_url' : 'device_url';
    if (typeof address !== 'string' || !URL.canParse(address) || !/^https?:/.test(address)) {
      throw new NotPermitted(`${url} lists no ${name}`, {
        hint: setting === 'token_url' ? 'set token_url instead' : 'this server may not support device logins',
      });
    }
    if (isSecure(address) || !isSecure(url)) return address;
    throw new NotPermitted(`${url} lists a ${name} without TLS, ${address}: nothing was sent there`, {
      hint: `A server behind a TLS-terminating proxy may not know its own address. Set the correct URL with ${setting}.`,
    });
  }

  async #describe(url: string): Promise<WebResponse['answer']> {
    const { status, answer } = await this.#exchange(url, {});
    if (status < 300) return answer;
    const message = `${url} did not return an OpenID configuration: HTTP ${status}`;
    if (isTemporaryFailure(status)) throw new NoTokenNow(message);
    throw new NotPermitted(message, { hint: 'check issuer, or set token_url and device_url instead' });
  }

  #exchange(url: string, request: { readonly form?: Form; readonly authorization?: string }): Promise<WebResponse> {
    const { env, signal, debug } = this.#context;
    const proxy = environmentProxy(url, env)?.value;
    const { ca } = this.client;
    return sendWebRequest({ url, ...request, signal, debug, ...(ca && { ca }), ...(proxy && { proxy }) });
  }
}

/** True for a possibly temporary server problem, as opposed to a refusal of the client. */
const isTemporaryFailure = (status: number): boolean => status >= 500 || status === 429;

const isSecure = (url: string): boolean => new URL(url).protocol === 'https:';

const formEncoded = (text: string): string => new URLSearchParams({ text }).toString().slice('text='.length);

/** The tokens from a login. */
export interface TokenGrant {
  readonly accessToken: string;
  /** Epoch time in ms. Undefined if the server gives no expiry; the token is then used until a node refuses it. */
  readonly expiresAt?: number;
  readonly refreshToken?: string;
}

/** The token server refused to issue a token. */
export class OAuthRefused extends NotPermitted {
  /**
   * OAuth error code, such as `invalid_client` or `authorization_pending` (RFC 6749, RFC 8628); empty if the server
   * sent none.
   */
  readonly error: string;

  constructor(message: string, facts: ErrorFacts & { readonly error: string }) {
    super(message, facts);
    this.error = facts.error;
  }
}

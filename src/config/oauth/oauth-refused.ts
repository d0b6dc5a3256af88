import { type ErrorFacts, NotPermitted } from '../../errors.js';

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

/** The tokens from a login. */
export interface TokenGrant {
  readonly accessToken: string;
  /** Epoch time in ms. Undefined if the server gives no expiry; the token is then used until a node refuses it. */
  readonly expiresAt?: number;
  readonly refreshToken?: string;
}

import { createSign, generateKeyPairSync } from 'node:crypto';

/** Signs tokens with its own key. */
export class Issuer {
  readonly #pair = generateKeyPairSync('rsa', { modulusLength: 2048 });

  /** The key that verifies the tokens, as PEM. */
  get publicKey(): string {
    return this.#pair.publicKey.export({ type: 'spki', format: 'pem' }).toString();
  }

  /** Returns an RS256 token for RabbitMQ that expires after `seconds`. */
  issue(subject: string, scopes: readonly string[], seconds = 300): string {
    const expiry = Math.floor(Date.now() / 1000) + seconds;
    const claims = { sub: subject, aud: 'rabbitmq', scope: scopes, exp: expiry };
    const signed = [{ alg: 'RS256', typ: 'JWT', kid: 'tests' }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    return `${signed}.${createSign('RSA-SHA256').update(signed).sign(this.#pair.privateKey).toString('base64url')}`;
  }
}

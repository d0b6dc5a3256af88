import { CheckFailed } from '../errors.js';
import { decodeTerm } from '../format/external-term-decode.js';
import type { Term } from '../format/term.js';
import { decryptValue, type Encryption } from './encrypted-value.js';

/** Decrypts a term. Throws CheckFailed with rabbitmqctl's message on failure. */
export function decryptTerm(encrypted: string, passphrase: string, encryption: Encryption): Term {
  try {
    return decodeTerm(decryptValue(encrypted, passphrase, encryption));
  } catch (error) {
    throw new CheckFailed(
      'Failed to decrypt the value. Things to check: is the passphrase correct? Are the cipher and hash algorithms the same as those used for encryption?',
      { cause: error },
    );
  }
}

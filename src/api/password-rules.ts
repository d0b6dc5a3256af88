import { DataError } from '../errors.js';

/** Like rabbitmqctl, exits with 69 if the broker's credential validator rejects the password. */
export async function orAgainstRules(put: Promise<void>): Promise<void> {
  try {
    await put;
  } catch (error) {
    if (!(error instanceof DataError) || error.message !== 'credential_validation_failed') throw error;
    // The HTTP response does not name the violated rule.
    throw new DataError('the password is against the rules of this broker', {
      exitCode: 69,
      hint: 'They are credential_validator.* in its configuration.',
      cause: error,
    });
  }
}

import { DataError } from '../errors.js';

/** Like rabbitmqctl, exits with 69 if the broker's credential validator rejects the password. */
export async function explainRejectedPassword(put: Promise<void>): Promise<void> {
  try {
    await put;
  } catch (error) {
    if (!(error instanceof DataError) || error.message !== 'credential_validation_failed') throw error;
    // The HTTP response does not name the violated rule.
    throw new DataError('the password does not meet the broker’s password rules', {
      exitCode: 69,
      hint: 'See credential_validator.* in the broker’s configuration.',
      cause: error,
    });
  }
}

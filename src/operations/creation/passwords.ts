import { readFile } from 'node:fs/promises';
import { ConfigError, UsageError } from '../../errors.js';
import type { Engine } from '../engine.js';

/** Requested once per run and never stored. */
export interface NewPasswords {
  readonly admin: () => Promise<string>;
  readonly guest: () => Promise<string>;
}

/**
 * Reads each password on first use from its file, a prompt or stdin. The functions throw ConfigError for an unreadable
 * or empty file.
 */
export function newPasswords({ plan, readSecret }: Engine): NewPasswords {
  const { admin = '', adminPasswordFile, guestPasswordFile } = plan.options;
  return {
    admin: once(() => readPassword(adminPasswordFile, `Password for ${admin}: `, readSecret)),
    guest: once(() => readPassword(guestPasswordFile, 'New password for guest: ', readSecret)),
  };
}

async function readPassword(file: string | undefined, prompt: string, ask: Engine['readSecret']): Promise<string> {
  const text =
    file === undefined
      ? await ask(prompt)
      : await readFile(file, 'utf8').catch((cause) => throwUnreadable(file, cause));
  const password = text.split(/\r?\n/, 1)[0] ?? '';
  if (password !== '') return password;
  // RabbitMQ accepts an empty password but then refuses logins with it.
  if (file === undefined) throw new UsageError('the password must not be empty');
  throw new ConfigError(`the password file ${file} is empty`);
}

function throwUnreadable(file: string, cause: NodeJS.ErrnoException): never {
  throw new ConfigError(`the password file ${file} cannot be read: ${cause.code}`, { cause });
}

function once<T>(get: () => Promise<T>): () => Promise<T> {
  let cached: Promise<T> | undefined;
  return () => {
    cached ??= get();
    return cached;
  };
}

import { readSecretFile } from '../../config/secrets.ts';
import { DataError, UsageError } from '../../errors.ts';
import { hideInUri } from '../../text/hide-secrets.ts';
import { decodeLines } from '../../text/text-lines.ts';
import { duration, flag, oneOf, option, parsedOption, vhost } from './input.ts';
import { ifNotExists } from './scripts.ts';
import { count } from './topology.ts';

/** The options that shovels and upstreams share. */
export const linkFlags = {
  vhost,
  'ack-mode': oneOf(
    'when a message leaves its source; on-confirm is safest, but a source with a delivery limit can drop what the destination refuses',
    ['on-confirm', 'on-publish', 'no-ack'],
    'on-confirm',
  ),
  prefetch: count('maximum number of unacknowledged messages; default 1000', 65_535),
  'reconnect-delay': duration('pause before it connects again after a failure', undefined),
  replace: flag('if it exists with different settings, replace it'),
  ...ifNotExists('declared'),
} as const;

export const uriOption = (description: string) =>
  parsedOption(`${description}: amqp[s]://USER@HOST[:PORT][/VHOST]; separate several nodes with commas`, parseUris);

export const passwordFileOption = (uriName: string) =>
  option(`file with the password of the user in --${uriName}; - reads a line of stdin`);

/** Rounds up, because the server takes whole numbers and gives 0 a meaning of its own. */
export const inUnitsOf = (unitMs: number, ms: number | undefined): number | undefined =>
  ms === undefined ? undefined : Math.ceil(ms / unitMs);

/** Throws UsageError for options that contradict each other. */
export function checkLinkFlags(flags: { readonly replace: boolean; readonly 'if-not-exists': boolean }): void {
  if (flags.replace && flags['if-not-exists'])
    throw new UsageError('--replace and --if-not-exists cannot be used together', { hint: 'Omit one of them.' });
}

const uriPattern = /^amqps?:\/\/(?:([^:@/?]+)@)?((?:[\w.-]+|\[[\da-fA-F:.]+\])(?::\d{1,5})?)?(\/[^/?]*)?(\?.*)?$/;

/** Throws UsageError, which never repeats the URI: a malformed one may contain a password. */
export function parseUris(word: string, name: string): readonly string[] {
  return word.split(/,\s*(?=amqps?:)/).map((uri) => {
    if (hideInUri(uri) !== uri)
      throw new UsageError(`--${name} contains a password, which other users of this machine can see`, {
        hint: [
          `Write amqp://USER@HOST and use --${name === 'uri' ? 'upstream' : name.replace('-uri', '')}-password-file. Write @ in a name as %40.`,
          'For the password of a TLS key, pass the whole value to set_parameter on stdin.',
        ].join('\n'),
      });
    const match = uriPattern.exec(uri);
    if (match === null || /[^!-~]|%(?![\da-f]{2})/i.test(uri))
      throw new UsageError(`--${name} is not an AMQP URI`, {
        hint: 'Write amqp[s]://USER@HOST[:PORT][/VHOST]. Percent-encode special characters in names: / is %2F.',
      });
    if (match[3] === '/')
      throw new UsageError(`--${name} ends in /, which names a virtual host with an empty name`, {
        hint: 'For the virtual host "/", omit the slash or write /%2F.',
      });
    return uri;
  });
}

/** A broker that a shovel or upstream connects to. */
export interface LinkEnd {
  readonly role: 'source' | 'destination' | 'upstream';
  readonly uris: readonly string[];
  readonly passwordFile: string | undefined;
}

/** Throws UsageError for a password without a user, and for a remote user without a password. */
export function checkLogin({ role, uris, passwordFile }: LinkEnd): void {
  for (const uri of uris) {
    const [, user, host, , query = ''] = uriPattern.exec(uri) ?? [];
    if (passwordFile !== undefined && user === undefined)
      throw new UsageError(`--${role}-password-file needs a user in the ${role} URI`, {
        hint: 'Write amqp://USER@HOST.',
      });
    if (
      passwordFile === undefined &&
      user !== undefined &&
      host !== undefined &&
      !/auth_mechanism=external/i.test(query)
    )
      throw new UsageError(`the user in the ${role} URI has no password`, {
        hint: `Add --${role}-password-file FILE, or - for stdin.`,
      });
  }
}

/**
 * Returns the URI or list of URIs of each end, with its password. Each `-` takes the next line of stdin. Throws
 * ConfigError for a file and DataError for stdin.
 */
export async function urisWithPasswords(
  ends: readonly LinkEnd[],
  stdin: () => AsyncIterable<Uint8Array>,
): Promise<readonly unknown[]> {
  let lines: AsyncGenerator<string, void> | undefined;
  const read = async (file: string, role: string): Promise<string> => {
    if (file !== '-') return readSecretFile(file, 'password', `flag --${role}-password-file`);
    lines ??= decodeLines(stdin(), { name: 'stdin' });
    const { value } = await lines.next();
    if (value) return value;
    throw new DataError(`stdin has no password for the ${role}`, {
      hint: `Pass one line for each -${ends.length > 1 ? ', the source first' : ''}.`,
    });
  };
  const values: unknown[] = [];
  try {
    for (const { role, uris, passwordFile } of ends) {
      const password = passwordFile === undefined ? '' : `:${encodeURIComponent(await read(passwordFile, role))}`;
      const complete = uris.map((uri) => uri.replace('@', () => `${password}@`));
      values.push(complete.length === 1 ? complete[0] : complete);
    }
  } finally {
    await lines?.return();
  }
  return values;
}

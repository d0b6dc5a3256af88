import { createHash } from 'node:crypto';
import { hostname as localHostname } from 'node:os';
import { accountId, accountName } from '../account.js';

/** Values for the tokens of ssh_config. */
export interface SshConfigTokens {
  readonly alias: string;
  readonly hostname: string;
  readonly port: number;
  readonly user: string;
  readonly hostKeyAlias?: string | undefined;
  /** The account's home, which is not always $HOME. */
  readonly home: string;
}

/** Expands `~`, `%` tokens and `${VARIABLE}` in an ssh_config path (ssh_config(5), TOKENS). */
export function expandPath(path: string, tokens: SshConfigTokens): string {
  const home = path === '~' || path.startsWith('~/') ? `${tokens.home}${path.slice(1)}` : path;
  const withVariables = home.replace(/\$\{(\w+)\}/g, (whole, name: string) => process.env[name] ?? whole);
  return expandTokens(withVariables, tokens);
}

/** A line of ssh_config with its `%` tokens replaced. Tokens that OpenSSH does not know stay as they are. */
export function expandTokens(text: string, tokens: SshConfigTokens): string {
  return text.replace(/%(.)/g, (whole, letter: string) => tokenValue(letter, tokens) ?? whole);
}

function tokenValue(
  letter: string,
  { alias, hostname, port, user, hostKeyAlias, home }: SshConfigTokens,
): string | undefined {
  switch (letter) {
    case '%':
      return '%';
    case 'h':
      return hostname;
    case 'n':
      return alias;
    case 'p':
      return String(port);
    case 'r':
      return user;
    case 'k':
      return hostKeyAlias ?? alias;
    case 'd':
      return home;
    case 'u':
      return accountName();
    case 'i':
      return accountId();
    case 'l':
      return localHostname();
    case 'L':
      return localHostname().split('.')[0];
    case 'C':
      return createHash('sha1').update(`${localHostname()}${hostname}${port}${user}`).digest('hex');
    default:
      return undefined;
  }
}

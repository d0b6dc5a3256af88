// All rules for hiding secrets. Errors, notes, banners, reports and journals pass through `hideSecrets` where they are
// written. The other functions are stricter, for callers that know what kind of text they have.

const hidden = '***';

/** Hides the passwords of URIs and the values of secret keys in any text. Text without a secret stays unchanged. */
export function hideSecrets(text: string): string {
  return text
    .replace(refusedUri, (_, problem: string) => `a URI is not valid: ${problem.replaceAll('_', ' ')}`)
    .replace(byteList, (list, opening: string) => (/\b58,\s*47,\s*47\b/.test(list) ? opening + hidden : list))
    .replace(shortenedUri, `$1${hidden}`)
    .replace(uriInText, (uri) => (uri.includes('://USER:PASSWORD@') ? uri : hideInUri(uri)))
    .replace(keyWithString, (pair, start: string) => (isSecretKey(start) ? `${start}"${hidden}"` : pair))
    .replace(variable, hideVariable)
    .replace(confLine, (line, start: string, name: string) => (isSecretSetting(name) ? start + hidden : line))
    .replace(/(-setcookie +["']?)[^\s"'$`]+/g, `$1${hidden}`);
}

/** The broker follows a refused URI with a stack trace, which has pieces of the password. Its log escapes that text. */
const refusedUri =
  /(?:(?<=^|\n)".{0,8000}?"|(?<=^|\s|\\n)\\*"[^\n]{0,8000}?"|") not a valid URI: \W*(\w+).*?(?=\n(?:\S| \()|\n?(?!.))/gs;
/** Erlang prints text outside Latin-1 as numbers; 58, 47, 47 is `://`. */
const byteList = /(<<|\[)\d+(?:,\s*\d+)+/g;
/** Erlang cuts long values short, so a URI may end inside its password. */
const shortenedUri = /(:\/\/[^\s:"]*:)[^"@]*(?="\.\.\.)/g;

const scheme = String.raw`[a-z][a-z\d+.-]{0,30}:(?:\\?/){2}`;
/** People do not encode passwords, so only the surroundings show where a URI ends. The first form that matches wins. */
const uriInText = new RegExp(
  [
    // The address of an API, which the name of a node may follow.
    String.raw`\bhttps?://[\w.-]+:\d+(?=[,:;)]?\s|(?:/[\w-]+)*/api/[^\s?]*(?!\S))`,
    // A whole quoted string. A quote before the `@` of a login belongs to the password.
    String.raw`(?<=(["']))${scheme}(?:[^\s:/?"'[]*:(?!\d+[/?"'\\]|PORT)[^@\n]*@)?.*?(?=\1(?:[\s,:;.)\]}>]|$))`,
    // A login, which may have spaces.
    String.raw`\b${scheme}[^\s:/?[]*:(?!\d+\b|PORT|\s)[^@\n]*@\S*`,
    String.raw`\b${scheme}\S*`,
  ].join('|'),
  'gi',
);

/** `"key": "…"` in JSON; `{key, "…"` and `key => "…"` in Erlang, also with binaries. */
const keyWithString =
  /("[\w.-]+"\s*:\s*|(?:\{(?:<<)?"?[\w.-]+"?(?:>>)?,|(?<![\w.-])[\w.-]+"?(?:>>)?\s*=>)\s*(?:<<)?)"[^"\\]*(?:\\.[^"\\]*)*"/g;
const variable = /\b([A-Z][A-Z\d_]*)=("[^"]*"|'[^']*'|\S+)/g;
/** A line of rabbitmq.conf. */
const confLine = /^([ \t]*([a-z]\w*[._][\w.]+) *= *)\S.*/gm;

/** A value with `$` or a backtick is shell code, which the operator must see before allowing a hook. */
const hideVariable = (assignment: string, name: string, value: string): string =>
  isSecretSetting(name) && !/[$`]/.test(value) ? `${name}=${hidden}` : assignment;

/** True if a key, option or variable may hold a secret. */
export const isSecretKey = (name: string): boolean => /passw|passphrase|secret|token|cookie|_pass\b/i.test(name);

/** True if the value of a broker's setting is itself a secret, unlike that of `password_hashing_module`. */
export const isSecretSetting = (name: string): boolean =>
  /(pass|password|passphrase|passcode|secret|(secret|access|api)_key|token|cookie|_bind|_pwd?)$/i.test(name);

/** True if a piece of broken JSON must not be shown: nothing in it tells where a secret ends. */
export const mayHoldSecret = (text: string): boolean => isSecretKey(text) || /:\\?\/|:[^\s"]+@/.test(text);

/**
 * Hides the password in one URI or address, which may be malformed or lack its scheme. A password may contain any
 * character, so it extends to the last `@`. `?password=` unlocks a TLS key.
 */
export function hideInUri(uri: string): string {
  const afterScheme = /^[^:]*:(?:\\?\/){2}/.exec(uri)?.[0].length ?? 0;
  const start = uri.indexOf(':', afterScheme) + 1;
  const end = uri.lastIndexOf('@');
  const query = [...uri.matchAll(/[?&;](\w+)=/g)].find(([, name = '']) => isSecretSetting(name));
  const shown = query === undefined ? uri : `${uri.slice(0, query.index)}${query[0]}${hidden}`;
  if (start === 0 || end <= start) return shown;
  if (query !== undefined && query.index < end) return `${uri.slice(0, Math.min(start, query.index))}${hidden}`;
  return `${shown.slice(0, start)}${hidden}${shown.slice(end)}`;
}

/** Hides the user of one HTTP URL too, because a token often stands in that place. */
export const hideLogin = (url: string): string => url.replace(/^([a-z][a-z0-9+.-]*:\/\/)?.*@/is, '$1…@');

/** Hides secrets in one word of a command line. */
export function hideInArgument(word: string): string {
  const name = /^[A-Z\d_]+(?==.)/s.exec(word)?.[0];
  if (name !== undefined && isSecretKey(name)) return `${name}=${hidden}`;
  if (/^[a-z]+:\/\//i.test(word)) return hideInUri(word);
  return isJson(word) ? hideInJson(word) : hideSecrets(word);
}

/** Hides secrets in JSON text and keeps its layout. `outerKey` is the key that the whole value belongs to. */
export function hideInJson(json: string, outerKey = ''): string {
  if (!isJson(json)) return json.includes('@') || mayHoldSecret(json) ? hidden : json;
  let key = outerKey;
  return json.replace(/("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g, (token, literal: string, colon?: string) => {
    const text: string = JSON.parse(literal);
    const shown = hideInValue(text, colon === undefined ? key : '');
    if (colon !== undefined) key = text;
    return shown === text ? token : `${JSON.stringify(shown)}${colon ?? ''}`;
  });
}

function hideInValue(text: string, key: string): string {
  if (isSecretKey(key)) return hidden;
  return /ur[il]/i.test(key) || text.includes('://') ? hideInUri(text) : text;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Copies a report or an event with `hideSecrets` applied to its prose. Names stay: programs and resumed runs read them. */
export function hideInReport<T>(data: T, key = ''): T {
  if (typeof data === 'string') return proseKeys.has(key) ? (hideSecrets(data) as T) : data;
  if (Array.isArray(data)) return data.map((item) => hideInReport(item, key)) as T;
  if (typeof data !== 'object' || data === null || Object.getPrototypeOf(data) !== Object.prototype) return data;
  return Object.fromEntries(Object.entries(data).map(([name, inner]) => [name, hideInReport(inner, name)])) as T;
}

const proseKeys: ReadonlySet<string> = new Set([
  'message',
  'problem',
  'hint',
  'advice',
  'reason',
  'error',
  'problems',
  'stack',
]);

/** Hides these values wherever they stand as whole words. */
export const hideKnown = (text: string, known: readonly string[]): string =>
  known
    .toSorted((one, other) => other.length - one.length)
    .map((secret) => new RegExp(`(?<!\\w)${RegExp.escape(secret)}(?!\\w)`, 'g'))
    .reduce((rest, secret) => rest.replace(secret, hidden), text);

/** For the output of a broker that was given secrets. It also hides the `known` values, and whatever may be a piece of one. */
export function hideInBrokerOutput(text: string, known: readonly string[] = []): string {
  return (
    hideSecrets(hideKnown(text, known))
      .replace(byteList, `$1${hidden}`)
      .replace(/"([^"\\]*(?:\\.[^"\\]*)*)"|\bamqps?:\/\/.*/gi, (whole, quoted?: string) =>
        quoted === undefined ? hideInUri(whole) : `"${hideInUri(quoted)}"`,
      )
      // In a file with wrong syntax, nothing shows which string is a secret.
      .replace(/(syntax error before: |unterminated \w+ starting with )(?:"|'(?=\w)).*/g, `$1${hidden}`)
  );
}

/** Hides PEM private keys, also one whose beginning or end is cut off. */
export const hidePrivateKeys = (text: string): string =>
  text
    .replace(
      /-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/gs,
      `${hidden} (a private key)`,
    )
    .replace(/^.*-----END [A-Z ]*PRIVATE KEY-----/s, `${hidden} (a private key)`);

/** A broker's configuration file without its secrets, and the secrets that are known by their keys. */
export interface HiddenConfig {
  readonly text: string;
  readonly secrets: readonly string[];
}

/** For rabbitmq.conf and lists of variables. Omits comment lines, because old passwords stay in them. */
export function hideInSettings(file: string): HiddenConfig {
  const secrets: string[] = [];
  const text = hidePrivateKeys(file)
    .replace(/^[ \t]*#.*\n?/gm, '')
    .replace(
      /^([ \t]*(?:export +)?([^\s=]+)[ \t]*=[ \t]*)(\S.*)/gm,
      (line, start: string, name: string, value: string) => {
        if (!isSecretSetting(name)) return line.replace(/\s#[^"']*$/, '');
        secrets.push(value.trim().replace(/^(["'])(.*)\1$/, '$2'));
        return start + hidden;
      },
    )
    .replace(erlangArgument, (value, name: string) => {
      if (!isSecretSetting(name)) return value;
      secrets.push(value.replace(/^[<"'\\]+|[>"'\\]+$/g, ''));
      return hidden;
    });
  return { text: hideSecrets(text), secrets };
}

/** A value after its name, as in `-ssl_dist_opt server_password VALUE`. */
const erlangArgument = /(?<=[ \t](\w{1,60})[ \t]{1,20})(?:'[^'\n]*'|\\"[^\n]*?\\"|[^\s=]\S*)/g;

/** For advanced.config, where a secret may have no key at all. Keeps only the strings that are paths, and omits comments. */
export function hideInErlangConfig(file: string): HiddenConfig {
  const secrets = [...file.matchAll(keyWithString)].flatMap(([pair, start = '']) =>
    isSecretKey(start) ? [pair.slice(start.length + 1, -1)] : [],
  );
  const text = hideSecrets(file)
    .replace(/"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'|\$.|%[^\n]*/gs, (token) => {
      if (token.startsWith('%')) return '';
      return !token.startsWith('"') || /^"(\/[\w.@-]+){2,}"$/.test(token) ? token : `"${hidden}"`;
    })
    .replace(/(\{\s*(\w+)\s*,\s*)(?:'[^']*'|[\w@]+)(?=\s*\})/g, (pair, start: string, key: string) =>
      isSecretSetting(key) ? start + hidden : pair,
    )
    .replace(/<<\s*\d[\d\s,]*>>/g, `<<${hidden}>>`)
    .replace(byteList, (list, opening: string) => (list.split(',').length > 3 ? opening + hidden : list));
  return { text, secrets };
}

/** For a line that a broker has logged, or its reason for a failure. */
export const hideInLogLine = (line: string): string => withoutLogins(line, hideSecrets);

/**
 * The broker removes a login up to its first `@`, so the rest of a password that has one looks like a user, a host or a
 * path. `hide` gets a login with a password in its place, and so extends it as far as it would extend any other.
 */
const withoutLogins = (text: string, hide: (text: string) => string): string =>
  hide(text.replace(loggedLogin, `$1$2$3${hidden}:${hidden}@`)).replace(/(?<=\/)\*\*\*:\*\*\*/g, hidden);

/** Only the brackets of a shovel's message and quotes show that a login goes on after a space. */
const loggedLogin =
  /((?<=\(URI: )amqps?:\/\/).*@(?=[^\s@]*\))|((?<=")amqps?:\/\/)[^"\n]*@|(\bamqps?:(?:\\?\/){2})(?:[^\s"]|"(?![,>}\]]))*@/gi;

/** For a broker's log. The boot banner has an unsalted hash of the cookie. */
export const hideInLog = (log: string, known: readonly string[]): string =>
  withoutLogins(hidePrivateKeys(log), (text) => hideInBrokerOutput(text, known)).replace(
    /(cookie hash *: *)\S+/g,
    `$1${hidden}`,
  );

/** A broken line has no reliable end of a value, so everything after the start of a secret is masked. */
export function hideInBrokenToml(line: string): string {
  // A line without a key may continue a secret, or belong to a file that is not a config file at all.
  const isRecognised = /^\s*(\[[a-z]|[a-z_.]+\s*[=:]\s*[^=\s])/.test(line);
  const secret = /(pas|pw|secret|token|cookie|command|exec)([a-z_]{0,20}\s*[=:]\s?)?|(ur[li]|proxy)\s*[=:]\s?|:\/\//gi;
  const found = [...line.matchAll(secret)].find(([, word]) => word !== undefined || line.includes('@'));
  const visible = !isRecognised ? 0 : found ? found.index + found[0].length : line.length;
  return line.slice(0, visible).padEnd(line.length, '*');
}

/**
 * Redacts user and password from a URL. The input may be malformed, with `/` or `@` in the password, so this cuts at
 * the last `@`.
 */
export const redactUrlCredentials = (url: string): string => url.replace(/^([a-z][a-z0-9+.-]*:\/\/)?.*@/is, '$1…@');

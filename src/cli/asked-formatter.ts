/** Returns the requested formatter; --json overrides --formatter. Undefined means the command's default. */
export function requestedFormatter({
  json,
  formatter,
}: {
  readonly json?: unknown;
  readonly formatter?: string | undefined;
}): string | undefined {
  return json === true ? 'json' : formatter;
}

/** Returns the requested formatter; --json overrides --formatter. Undefined means the command's default. */
export function askedFormatter({
  json,
  formatter,
}: {
  readonly json?: unknown;
  readonly formatter?: string | undefined;
}): string | undefined {
  return json === true ? 'json' : formatter;
}

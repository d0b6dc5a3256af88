import type { Row } from './row.ts';

/** The name of a row in reports; its command line by default. */
export const nameOf = (row: Row): string =>
  row.name ??
  [
    row.tool ?? 'rabbitmqctl',
    ...row.argv.map((word) => (/^[\w@:.,/=-]+$/.test(word) ? word : JSON.stringify(word))),
  ].join(' ');

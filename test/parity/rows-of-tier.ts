import { existsSync, readFileSync } from 'node:fs';
import { currentTier } from '../runner/tiers.ts';
import { formatterOf } from './compare.ts';
import { commandOf } from './recorded.ts';
import type { Row } from './row.ts';

export interface RowFacts {
  readonly suite: string;
  /** The rows change nothing, so none depends on another. */
  readonly areReads: boolean;
  /** The recorded output differs from that of the suites before this one. */
  readonly differs: (row: Row) => boolean;
  /** rabbitctl falls back to the node's own tool, which costs a second or more of CPU time. */
  readonly fallsBack: (row: Row) => boolean;
  /** The row shows a documented difference. */
  readonly isDocumented: (row: Row) => boolean;
}

/** The rows of one suite that the tier of this run compares, in their order. */
export function rowsOfTier(rows: readonly Row[], facts: RowFacts): readonly Row[] {
  const { suite, areReads, differs, fallsBack, isDocumented } = facts;
  const tier = currentTier();
  if (tier === 'quick') return firstOfEach(rows, areReads ? commandAndFormatter : commandOf);
  if (tier === 'all') return rows;
  const different = suite === 'trixie' ? rows : rows.filter(differs);
  // Where both sides print the tool's own output, one row shows that the command reaches the tool on this version.
  const usesTool = (row: Row) => fallsBack(row) || (alwaysUsesTool(commandOf(row)) && !isDocumented(row));
  // CI has time only for a sample of 3.8 and 3.10.
  if (suite === 'bullseye' || suite === 'bookworm')
    return areReads
      ? firstOfEach(
          different.filter((row) => !usesTool(row)),
          commandOf,
        )
      : [];
  const examples = firstOfEach(different.filter(usesTool), commandOf);
  return different.filter((row) => !usesTool(row) || examples.includes(row));
}

function alwaysUsesTool(command: string): boolean {
  const file = new URL(`../../src/commands/${command.replace(' ', '/')}.ts`, import.meta.url);
  return existsSync(file) && readFileSync(file, 'utf8').includes('extends NodeToolCommand');
}

const commandAndFormatter = (row: Row): string => `${commandOf(row)} ${formatterOf(row.argv)}`;

function firstOfEach(rows: readonly Row[], keyOf: (row: Row) => string): readonly Row[] {
  const keys = rows.map(keyOf);
  return rows.filter((row, index) => keys.indexOf(keyOf(row)) === index);
}

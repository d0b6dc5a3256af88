import { printJson } from '../../api/json.js';
import { visibleJson, visibleLines } from '../../format/visible.js';
import type { Difference } from './compare-definitions.js';
import { differenceJson, fieldsText, objectText } from './difference-text.js';

/** Formats differences like `diff`: - only in the first, + only in the second, ~ changed. Empty if there are none. */
export function differencesText(names: readonly [string, string], differences: readonly Difference[]): string {
  if (differences.length === 0) return '';
  const lines = differences.map((difference) => `${marks[difference.change]} ${differenceLine(difference)}\n`);
  return visibleLines(`--- ${names[0]}\n+++ ${names[1]}\n${lines.join('')}`);
}

const marks: Readonly<Record<Difference['change'], string>> = { removed: '-', added: '+', changed: '~' };

const differenceLine = ({ object, fields }: Difference): string =>
  fields.length === 0 ? objectText(object) : `${objectText(object)}: ${fieldsText(fields)}`;

/** Formats differences as JSON: `{"version":1,"equal":false,"first":…,"second":…,"differences":[…]}`. */
export function differencesJson(
  [first, second]: readonly [string, string],
  differences: readonly Difference[],
): string {
  const equal = differences.length === 0;
  const report = { version: 1, equal, first, second, differences: differences.map(differenceJson) };
  return `${visibleJson(printJson(report))}\n`;
}

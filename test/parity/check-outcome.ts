import { expect } from 'vitest';
import { knowsToolOutput } from '../../src/cluster/ask-node.ts';
import { directNotice } from '../../src/cluster/tool-notice.ts';
import { compareVersions, isInRange } from '../../src/versions/capabilities.ts';
import type { Outcome } from './bench.ts';
import { comparable, formatterOf, withoutEscapes } from './compare.ts';
import { type Difference, differences } from './differences.ts';
import { withSameEmptyCells } from './empty-cells.ts';
import { differsByJoinedLists } from './joined-lists.ts';
import { commandOf, type RecordedRow, recordedVersions } from './recorded.ts';
import type { Row } from './row.ts';

export interface Shown {
  readonly outcome: RecordedRow['outcome'];
  /** The index in `differences`. */
  readonly difference?: number;
  /** The tool's output says nothing about ours, so only our own recording can show a change. */
  readonly isUnproven?: boolean;
}

/** Classifies the outcome. Throws if the two sides differ unexpectedly. */
export function checkOutcome(row: Row, version: string, { tool, ours }: Outcome): Shown {
  const documented = differenceOf(row, version, { tool, ours });
  const stderrs = `\ntool: ${tool.answer.stderr}\nours: ${ours.answer.stderr}`;
  if (documented === undefined || documented.onlyEffect === true) {
    const [wanted, found] = underOwnName(row, { tool, ours });
    expect(found, stderrs).toBe(wanted);
  } else expect(ours.printed, 'listed in differences.ts, but equal').not.toBe(tool.printed);
  if (documented !== undefined) expect(ours.answer.code, stderrs).toBe(documented.oursCode);
  if (row.code !== undefined) expect(tool.answer.code, stderrs).toBe(row.code);
  // An unexpected fallback would compare the tool with itself.
  const asked = /^Asking the node's own /m.test(ours.answer.stderr);
  expect(asked, `answered by the node's own tool: ${ours.answer.stderr}`).toBe(asksTool(row, version));
  const isDirect = row.asksDirectly === true && knowsToolOutput(version);
  expect(ours.answer.stderr.includes(directNotice('')), `answered through erl_call${stderrs}`).toBe(isDirect);
  // The wording on stderr may differ, but scripts rely on the JSON keys.
  // The lines of --debug precede the error.
  const error = ours.answer.stderr.slice(Math.max(0, ours.answer.stderr.search(/^\{/m)));
  if (!asked) expect(keysOfError(error), stderrs).toEqual(expect.arrayContaining(keysOfError(tool.answer.stderr)));
  if (!asked && documented === undefined && isFailedCheck(row) && !row.ownReport)
    checkReport(withoutTimes(tool.answer.stderr), withoutTimes(error));
  if (documented?.onlyEffect === true) expect(ours.effect, 'listed in differences.ts, but equal').not.toBe(tool.effect);
  else if (documented?.effectToo !== true) expect(ours.effect, `what is left behind${stderrs}`).toBe(tool.effect);
  if (documented !== undefined)
    return {
      outcome: 'documented difference',
      difference: differences.indexOf(documented),
      isUnproven: !differsByJoinedLists(tool.printed, ours.printed),
    };
  return { outcome: asked ? "the node's own tool" : (row.only ?? 'equal') };
}

/**
 * Returns the wanted and the actual output. Except through a link, a list of a missing virtual host fails, quorum
 * queues have a size, and CSV guards formulas.
 */
function underOwnName(row: Row, { tool, ours }: Outcome): readonly [string, string] {
  const command = commandOf(row);
  if (row.argv.includes('csv')) ours = withoutFormulaGuards(ours);
  if (command.startsWith('list_') && row.argv.some((word) => ['no such vhost', 'nowhere'].includes(word))) {
    const isReplaced = tool.answer.code === 0 || command === 'list_policies_that_match';
    return [isReplaced ? tool.printed.replace(/^exit \d+/, 'exit 65') : tool.printed, ours.printed];
  }
  const sizes = row.argv.filter((word) => /^message_bytes(_ready|_unacknowledged|_persistent)?$/.test(word));
  if (sizes.length === 0) return [tool.printed, ours.printed];
  const stdout = withSameEmptyCells(ours.answer.stdout, tool.answer.stdout, sizes, formatterOf(row.argv));
  return [comparable(tool.answer, row), comparable({ ...ours.answer, stdout }, row)];
}

function withoutFormulaGuards(side: Outcome['ours']): Outcome['ours'] {
  const plain = (text: string) => text.replaceAll(/(?<=^|,)"'(?=[-=+@])/gm, '"');
  return { ...side, printed: plain(side.printed), answer: { ...side.answer, stdout: plain(side.answer.stdout) } };
}

/**
 * Compares a row that ran under the tool's name, with stderr. No notice shows which side answered, so a documented
 * difference may be absent. Throws if the two sides differ unexpectedly.
 */
export function checkThroughLink(row: Row, version: string, { tool, ours }: Outcome, hasLogin = true): void {
  const [theirs, here] = [tool.answer.stderr, ours.answer.stderr];
  const stderrs = `\ntool: ${theirs}\nours: ${here}`;
  if (!hasLogin && needsLogin(row, here)) {
    expect(ours.answer.code, stderrs).toBe(69);
    return;
  }
  const documented = differenceOf(row, version, { tool, ours });
  if (documented === undefined) expect([ours.printed, ours.effect], stderrs).toEqual([tool.printed, tool.effect]);
  else expect([documented.oursCode, tool.answer.code], stderrs).toContain(ours.answer.code);
  if (here === theirs) return;
  if (ours.answer.code === 0) {
    // Only the tool may have crashed, or printed Elixir's warning about the tool's own code.
    const wanted = tool.answer.code === 0 ? theirs.replace(/^warning: .*\n( {2}\(.*\n)+\n/, '') : '';
    expect(here, stderrs).toBe(wanted);
    return;
  }
  // The wording of an error may differ, but no note precedes it, and JSON stays one document with the same keys.
  if (documented === undefined) expect(theirs, stderrs).not.toBe('');
  // The tool's own text may differ between two runs, as in a date.
  if (here.slice(0, 10) !== theirs.slice(0, 10)) expect(here, stderrs).toMatch(/^(Error|USAGE|\{)/);
  if (documented === undefined && keysOfError(theirs).length > 0)
    expect(Object.keys(JSON.parse(here)), stderrs).toEqual(expect.arrayContaining(keysOfError(theirs)));
}

/** A row in which a check finds what it looks for. */
export const isFailedCheck = (row: Row): boolean => isCheck(commandOf(row)) && [69, 70].includes(row.code ?? 0);

export const isCheck = (command: string): boolean => /^(check_|has_|node_health_check$)/.test(command);

/** A failed check reports on stderr, and monitors read that: we print each of the tool's lines, or each of its values. */
function checkReport(theirs: string, ours: string): void {
  if (keysOfError(theirs).length > 0) {
    const [wanted, found] = [theirs, ours].map((stdout) =>
      JSON.parse(comparable({ code: 0, stdout, stderr: '' }, jsonReading).replace('exit 0', '')),
    );
    expect(found).toEqual(expect.objectContaining(wanted));
  } else {
    // The tool's node_health_check fails in plain text even with the JSON formatter.
    const text = keysOfError(ours).length > 0 ? JSON.parse(ours).message : ours;
    expect(linesOf(text)).toEqual(expect.arrayContaining(linesOf(theirs)));
  }
}

/** The setup runs once for each side. */
const withoutTimes = (text: string): string => text.replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, 'TIME');

const jsonReading = { argv: ['--formatter', 'json'], unordered: true };

const linesOf = (stderr: string): string[] =>
  withoutEscapes(stderr)
    .split('\n')
    .map((line) => line.replace(/^Error:/, '').trim())
    .filter((line) => line !== '');

/** Whether rabbitctl refused because the node tool cannot take this input. */
function needsLogin({ argv }: Row, stderr: string): boolean {
  if (argv[0] === 'import_definitions') return stderr.includes('can only read files on the node');
  return (argv.includes('--formatter') || argv.includes('--')) && stderr.includes('reads a password from stdin only');
}

function differenceOf(row: Row, version: string, { tool, ours }: Outcome): Difference | undefined {
  const onlyToolCrashes = tool.answer.code === 70 && ours.answer.code !== 70;
  const differs = tool.printed !== ours.printed || tool.effect !== ours.effect;
  // A version without a recording may have mended the difference.
  if (!differs && !recordedVersions().includes(version)) return undefined;
  return differences.find(
    ({ rows, versions, crashesOn, explains }) =>
      isInRange(version, versions) &&
      (rows.some((argv) => String(argv) === String(row.argv)) ||
        explains?.(tool.printed, ours.printed) ||
        (onlyToolCrashes && crashesOn !== undefined && String(row.argv).includes(String(crashesOn)))),
  );
}

function asksTool({ asksTool: asks }: Row, version: string): boolean {
  return typeof asks === 'string' ? compareVersions(version, asks) < 0 : asks === true;
}

/** Returns the keys of an error printed as JSON. */
function keysOfError(stderr: string): string[] {
  try {
    const error: unknown = JSON.parse(stderr);
    return typeof error === 'object' && error !== null ? Object.keys(error) : [];
  } catch {
    return [];
  }
}

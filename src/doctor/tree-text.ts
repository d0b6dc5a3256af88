import { type Diagnosis, firstFailure, type NodeDiagnosis } from '../checks/diagnosis.js';
import { type Paint, painter } from '../format/colours.js';
import { folded } from '../format/prose.js';
import { visible } from '../format/visible.js';

/** Formats each node's tree of checks and its first failure as text. */
export function treeText(nodes: readonly NodeDiagnosis[], colour: boolean): string {
  const paint = painter(colour);
  return nodes.map((node) => folded(treeOf(node, paint))).join('\n\n');
}

function treeOf(examined: NodeDiagnosis, paint: Paint): string {
  const lines = examined.branches.flatMap(({ title, items }) => [
    `  ${visible(title)}`,
    ...items.flatMap((item) => itemLines(item, paint)),
  ]);
  const first = firstFailure(examined);
  const verdict =
    first === undefined
      ? [paint('  No check failed.', 'good')]
      : [paint(`  Fix first: ${visible(`${first.name}: ${first.message.split('\n')[0]}`)}`, 'bad')];
  return [visible(examined.node), ...lines, ...verdict].join('\n');
}

function itemLines({ name, level, message, advice }: Diagnosis, paint: Paint): readonly string[] {
  const [first = '', ...more] = message.split('\n');
  const adviceLines = level === 'failed' || level === 'warning' ? (advice?.split('\n') ?? []) : [];
  return [
    `    ${paint(marks[level], tones[level])} ${visible(`${name}: ${first}`)}`,
    ...more.map((line) => `        ${visible(line)}`),
    ...adviceLines.map((line) => `        ${visible(line)}`),
  ];
}

const marks = { ok: '✓', warning: '!', failed: '✗', skipped: '·' } as const;
const tones = { ok: 'good', warning: 'active', failed: 'bad', skipped: 'faint' } as const;

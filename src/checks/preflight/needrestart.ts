import { describeNeedrestart } from '../machine/needrestart.ts';
import { type Check, toVerdicts } from './verdict.ts';

/** While a run has one node down, an unattended update can take another one. So every member counts. */
export const needrestart: Check = ({ members }) =>
  toVerdicts(
    'needrestart',
    members.flatMap(({ name: node, needrestart: unit }) =>
      unit === undefined ? [] : { level: 'warning' as const, node, ...describeNeedrestart(unit) },
    ),
    '',
  );

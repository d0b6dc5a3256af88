import type { Plan } from './plan.js';

/** True if all work in the plan is already done. */
export const nothingToDo = ({ nodes, toDo = [] }: Plan): boolean =>
  toDo.length === 0 && nodes.every(({ standing }) => standing === 'done');

import { nodeNames, type RunTexts } from '../../runs/progress/run-texts.js';
import type { RepairPlan } from './options.js';

export const repairTexts: RunTexts<RepairPlan> = {
  subject: nodeNames,
  course: ({ repair }) => repairCourses[repair?.remedy ?? 'start'],
  question: (plan) => `Repair ${nodeNames(plan)} of ${plan.cluster}?`,
  nothing: (plan) => `${nodeNames(plan)} is a running member, and shows no incident`,
  done: (plan) => ({ message: `${nodeNames(plan)} is a running member again` }),
};

const repairCourses = {
  start: 'The node is started with its data. Nothing is lost.',
  restart:
    'The definitions of each side that runs are saved. The node is stopped, and its data is copied. Its clients are disconnected, and queues that need it are unavailable meanwhile. It then starts with the database of the other side.',
  rejoin:
    'The node is stopped, and the others forget it if they still list it. Its data is moved aside. It then starts empty, joins the cluster and gets its replicas.',
} as const;

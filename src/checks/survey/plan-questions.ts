import { script } from '../../ssh/script.ts';
import { type NodePlugins, readNodePlugins } from './node-plugins.ts';
import type { MemberSurvey } from './survey.ts';

/** What several checks of a plan ask a node. A check that finds no answer here asks for itself, and so gets the reason. */
export interface PlanAnswers extends NodePlugins {
  /** No replica of a quorum queue is in its initial sync. False also if the node could not tell. */
  readonly isSynchronised: boolean;
  /** The Raft state of each member of Khepri's group. Empty if the node could not tell. */
  readonly metadataStates: ReadonlyMap<string, string>;
}

const answers = new WeakMap<MemberSurvey, Promise<PlanAnswers>>();

/** Asks the node once for each survey. Throws like `readNodePlugins`. */
export function askForPlan(surveyed: MemberSurvey): Promise<PlanAnswers> {
  return answers.getOrInsertComputed(surveyed, () => ask(surveyed));
}

async function ask({ member }: MemberSurvey): Promise<PlanAnswers> {
  const found = await readNodePlugins(member, script('checks/survey/scripts/plan-questions.erl'));
  const rows = [...found.stdout.matchAll(/^metadata_member (\S+) (.+)$/gm)];
  return {
    ...found,
    isSynchronised: /^initial_sync_done$/m.test(found.stdout),
    metadataStates: new Map(rows.map(([, name = '', state = '']) => [name, state])),
  };
}

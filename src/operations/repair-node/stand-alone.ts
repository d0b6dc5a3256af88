import { groupTitle, withOtherGroups } from '../../checks/inventory/raft-groups.ts';
import { queueTitle } from '../../checks/survey/queue-copies.ts';
import { CheckFailed } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { script } from '../../ssh/script.ts';
import { decodeObjectKey } from '../../text/object-key.ts';

/** `look` changes nothing. The others follow each other in this order; `replicas` may also precede `forget`. */
export type Stage = 'look' | 'store' | 'forget' | 'replicas';

export interface StageResult {
  /** The lost nodes that answer the survivor. If there is one, the stage has changed nothing. */
  readonly answering: readonly string[];
  /** Members that were not named as gone. */
  readonly unnamed: readonly string[];
  /** Why the stage is not complete. */
  readonly waits: string | undefined;
  /** The queues without a copy on the survivor, and those whose copy has no leader. */
  readonly lost: readonly string[];
  readonly down: readonly string[];
  readonly isCoordinatorDown: boolean;
  /** The other Raft groups without a leader. */
  readonly groups: readonly string[];
}

const program = withOtherGroups(script('operations/repair-node/scripts/stand-alone.erl'));

/** Runs one stage in the survivor's runtime. Throws CheckFailed and the errors of `Node.tool`. */
export async function runStage(
  node: ToolNode,
  gone: readonly string[],
  stage: Stage,
  { mayDelete = false, seconds = 120 } = {},
): Promise<StageResult> {
  const atoms = gone.map((name) => `binary_to_atom(base64:decode("${Buffer.from(name).toString('base64')}"), utf8)`);
  const expression = `Gone = [${atoms.join()}], Stage = ${stage}, MayDelete = ${mayDelete}, ${program}`;
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', expression], {
    quiet: true,
    deadline: seconds * 1000,
  });
  if (code !== 0 || !/^stage_done$/m.test(stdout))
    throw new CheckFailed(`the runtime of ${node.name} does not answer its node tool`, {
      node: node.name,
      hint: stderr.trim(),
    });
  const all = (key: string) => [
    ...new Set([...stdout.matchAll(new RegExp(`^${key} (.+)$`, 'gm'))].map(([, value = '']) => value)),
  ];
  const queues = (key: string) => all(key).map(decodeObjectKey).map(queueTitle);
  return {
    answering: all('answers'),
    unnamed: all('unnamed'),
    waits: all('waits')[0],
    lost: queues('lost'),
    down: queues('down'),
    isCoordinatorDown: all('coordinator').length > 0,
    groups: all('group').map(groupTitle),
  };
}

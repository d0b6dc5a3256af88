import type { RunKind } from '../../cluster/stored-runs/run-kind.ts';
import { CliError, Interrupted } from '../../errors.ts';
import { messagesText } from '../../queues/message-counts.ts';
import {
  type Backlog,
  type BacklogRequest,
  backlogAdvice,
  type ExposedQueue,
  findBacklogs,
  mayHaveBacklog,
  type Stop,
} from '../../queues/stop-losses.ts';
import type { NamedNode } from '../facts/node-queries.ts';
import { joinTexts, queueName, queueSubjects } from '../finding.ts';
import { pendingMembers } from '../survey/survey.ts';
import { answeringMembers, type Check, type RunFinding, toVerdicts, uncheckedBlocker } from './verdict.ts';

/** Blocks if the run would delete waiting messages. `nodes` replaces the members that get a turn. */
export const backlogOf =
  ({ nodes, foresee }: Pick<BacklogRequest, 'foresee'> & { readonly nodes?: readonly NamedNode[] } = {}): Check =>
  async (survey, options) => {
    const stop = stopOf(options.kind);
    // The run counts after it has emptied the queues.
    if (options.drainQueues === true) return [];
    if (nodes === undefined && survey.queues?.some(mayHaveBacklog) === false) return [];
    const turns = stop === 'stop-all' ? survey.members : pendingMembers(survey, options);
    const asked = nodes ?? answeringMembers(turns).map(({ member }) => member);
    const request = { foresee: foresee ?? (stop === 'stop' ? synchronisedByThen : undefined) };
    return toVerdicts('backlog', await backlogBlockers(asked, stop, request), '');
  };

/** A turn waits for a synchronised mirror. */
const synchronisedByThen = (queue: ExposedQueue): ExposedQueue => ({ ...queue, synchronised: queue.mirrors });

const stops: Readonly<Partial<Record<RunKind, Stop>>> = {
  'drain-node': 'drain',
  'remove-node': 'leave',
  'replace-node': 'leave',
  'stop-cluster': 'stop-all',
  'upgrade-all-at-once': 'stop-all',
};

export const stopOf = (kind: RunKind): Stop => stops[kind] ?? 'stop';

/** Returns a blocker for each node that has a backlog, or whose queues cannot be asked. */
export async function backlogBlockers(
  nodes: readonly NamedNode[],
  stop: Stop,
  request: BacklogRequest = {},
): Promise<readonly RunFinding[]> {
  // In a full stop, each queue counts on its own node.
  const foresee = (queue: ExposedQueue) =>
    stop === 'stop-all' && !queue.isLocal ? undefined : request.foresee ? request.foresee(queue) : queue;
  const found = await Promise.all(
    nodes.map(async ({ name, node }): Promise<readonly RunFinding[]> => {
      try {
        return backlogBlocker(name, stop, await findBacklogs(node, stop, { ...request, foresee }));
      } catch (error) {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        const problem = `the messages that its stop would delete cannot be counted: ${error.message}`;
        return [{ ...uncheckedBlocker(error), problem, node: name, override: 'message-loss' }];
      }
    }),
  );
  return found.flat();
}

function backlogBlocker(node: string, stop: Stop, backlogs: readonly Backlog[]): readonly RunFinding[] {
  if (backlogs.length === 0) return [];
  const list = joinTexts(
    backlogs,
    ({ vhost, name, messages, reason }) => `${queueName(vhost, name)} (${messagesText(messages)}; ${reason})`,
  );
  return [
    {
      level: 'blocker',
      node,
      problem: `its ${stop === 'drain' ? 'drain' : 'stop'} would delete waiting messages: ${list}`,
      advice: backlogAdvice(backlogs),
      objects: queueSubjects(backlogs),
      queues: backlogs.map(({ vhost, name, messages = null }) => ({ vhost, name, type: 'classic', messages })),
      override: 'message-loss',
      ...(backlogs.every(({ hasConsumers }) => hasConsumers) && { lasting: 'transient' }),
    },
  ];
}

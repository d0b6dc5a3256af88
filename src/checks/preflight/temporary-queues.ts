import { queueSubjects } from '../finding.ts';
import { joinQueues } from '../queue-list.ts';
import { pendingMembers } from '../survey/survey.ts';
import { type Check, toVerdicts } from './verdict.ts';

/** Warns of queues that end when a drain disconnects their clients. `shape` covers a single node. */
export const temporaryQueues: Check = (survey, options) => {
  const objects = queueSubjects((survey.queues ?? []).filter(({ exclusive, auto_delete }) => exclusive || auto_delete));
  if (objects.length === 0 || survey.members.length === 1 || pendingMembers(survey, options).length === 0) return [];
  const problem = `exclusive and auto-delete queues end with their clients' connections, like direct reply-to. Until the clients are back, RabbitMQ confirms and drops the messages for these queues: ${joinQueues(objects)}`;
  return toVerdicts('temporary-queues', [{ level: 'warning', problem, objects }], '');
};

import { asUnknown } from '../../errors.ts';
import { through } from '../../queues/listed-consumers.ts';
import { joinNames, queueName, type Subject } from '../finding.ts';
import {
  clientText,
  consumerTexts,
  exposedIn,
  isUnreplicated,
  listSubscriptions,
} from '../survey/exposed-consumers.ts';
import { pendingMembers } from '../survey/survey.ts';
import { answeringMembers, type Check, notChecked, toVerdicts } from './verdict.ts';

/** Names the consumers that the run cancels when it stops these nodes. Default: all that get a turn. */
export const consumersOf =
  (stopped?: readonly string[]): Check =>
  async (survey, options) => {
    const { queues = [], members } = survey;
    const nodes = stopped ?? (members.length === 1 ? [] : pendingMembers(survey, options).map(({ name }) => name));
    const [via] = answeringMembers(members);
    if (via === undefined || !queues.some((queue) => isUnreplicated(queue) && nodes.includes(queue.node ?? '')))
      return [];
    const all = await listSubscriptions(through(via.member.node)).catch(asUnknown);
    if (all === undefined) return toVerdicts('consumers', [notChecked('the cluster did not list its consumers')], '');
    const exposed = exposedIn(all, queues, nodes);
    if (exposed.length === 0) return [];
    const unnamed = exposed.some(({ connection }) => connection === undefined)
      ? ' It cannot close the connections of an unknown user.'
      : '';
    const remedy = options.keepConnections
      ? 'The run leaves their connections open.'
      : `If these consumers do not come back, the run closes their connections, so that they reconnect (--keep-connections leaves them open).${unnamed}`;
    const end = options.overrides.includes('lost-consumers') ? '' : ' It pauses if a queue stays without a consumer.';
    const problem = `the stop of a node cancels the consumers of its classic queues: ${joinNames(consumerTexts(exposed))}`;
    const names = [...new Set(exposed.map((one) => `${queueName(one.vhost, one.queue)}: ${clientText(one)}`))];
    const objects = names.map((name): Subject => ({ kind: 'client', name }));
    return toVerdicts('consumers', [{ level: 'warning', problem, advice: `${remedy}${end}`, objects }], '');
  };

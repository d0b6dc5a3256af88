import { tagHint } from '../../api/errors.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { isDown } from '../../ssh/broker-service.js';
import { compareViews } from '../membership.js';
import { errorWithHint, joinNames, queueName } from '../message-parts.js';
import type { MemberSurvey, Survey } from '../survey/survey.js';
import { brokerFindings } from './reach.js';
import { type Check, missingDataBlockers, type RunFinding, toVerdicts } from './verdict.js';

const downBefore = ({ probe }: MemberSurvey): boolean => probe !== undefined && isDown(probe);

/** True if the node is down or stopping, and so no longer answers. */
const isDownOrStopping = (member: MemberSurvey): boolean =>
  downBefore(member) || member.probe?.service === 'deactivating';

/** Checks root access to every machine and HTTP access to every running node. */
const reach: Check = (survey, options) => {
  const found = survey.members.flatMap((member) => [...machine(member, options), ...http(member)]);
  const running = survey.members.some((member) => !isDownOrStopping(member));
  const rights = running ? survey.problems.filter(({ what }) => what === 'user') : [];
  return toVerdicts(
    'reach',
    [
      ...found,
      ...rights.map(({ error }): RunFinding => ({ level: 'blocker', message: errorWithHint(error) })),
      ...tags(survey),
    ],
    'every machine is reachable over SSH, with root access',
  );
};

function machine({ name, member, problems, probe }: MemberSurvey, options: RunOptions): readonly RunFinding[] {
  const found = problems
    .filter(({ what }) => what === 'ssh' || what === 'sudo')
    .map(({ error }): RunFinding => ({ level: 'blocker', node: name, message: errorWithHint(error) }));
  return found.length > 0 ? found : brokerFindings({ name, machine: member.node.host.name, probe }, options);
}

const http = (member: MemberSurvey): readonly RunFinding[] =>
  isDownOrStopping(member)
    ? []
    : member.problems
        .filter(({ what }) => what === 'http')
        .map(({ error }) => ({ level: 'blocker', node: member.name, message: `it runs, but ${errorWithHint(error)}` }));

function tags({ user }: Survey): readonly RunFinding[] {
  if (user === undefined || user.tags.includes('administrator')) return [];
  return [{ level: 'blocker', message: `${user.name} may not take the lock\n${tagHint('administrator', user.name)}` }];
}

/** Checks that all running nodes see each other: in a partition, each side would have its own last stopped node. */
const together: Check = ({ members }) => {
  const running = members.filter((member) => !isDownOrStopping(member));
  const found = compareViews(
    running,
    members.map(({ name }) => name),
  ).flatMap((disagreement): readonly RunFinding[] => {
    if (disagreement.kind === 'down') return [];
    const message =
      disagreement.kind === 'apart'
        ? `does not see ${disagreement.from}: the cluster is partitioned. Fix that first: the side that starts first would overwrite the other`
        : `counts ${disagreement.counts.join(', ')} as members`;
    return [{ level: 'blocker', node: disagreement.node, message }];
  });
  const down = members.filter(downBefore).map(
    ({ name }): RunFinding => ({
      ...{ level: 'warning', node: name },
      message: 'is down already, and is started last',
    }),
  );
  return toVerdicts('together', [...found, ...down], `${members.length} nodes run, none partitioned`);
};

/** Warns about queues that do not survive a cluster stop. */
export const lasting: Check = (survey) => {
  const queues = survey.queues ?? [];
  const lost = queues.filter(({ durable, exclusive }) => durable !== true && exclusive !== true);
  const names = lost.map(({ vhost, name }) => queueName(vhost, name));
  const message = `non-durable queues and their messages are lost when the cluster stops: ${joinNames(names)}`;
  const found: readonly RunFinding[] = lost.length === 0 ? [] : [{ level: 'warning', message }];
  return toVerdicts(
    'lasting',
    [
      ...found,
      ...missingDataBlockers(survey, 'queues').map((finding): RunFinding => ({ ...finding, level: 'warning' })),
    ],
    'every queue survives a stop',
  );
};

export const stopChecks: Readonly<Record<string, Check>> = { reach, together, lasting };

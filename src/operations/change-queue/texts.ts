import { printJson } from '../../api/json.ts';
import { duration } from '../../format/time-text.ts';
import type { EffectivePolicy } from '../../queues/quorum/convert.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { entranceOf } from '../../queues/rules/entrance.ts';
import { copyLines, lockOutText, messagesText } from '../../runs/migration/plan/report.ts';
import { firstLines } from '../../runs/migration/plan/shorten.ts';
import { hasUndefinedType, haveSameArguments, typesOf, withoutType } from '../../runs/migration/plan/targets.ts';
import type { PlannedQueue, VhostPlan } from '../../runs/migration/plan/vhost-plan.ts';
import { migrationTexts } from '../../runs/migration/texts.ts';
import type { RunTexts } from '../../runs/progress/run-texts.ts';

export const changeTexts: RunTexts = {
  course: migrationTexts.course,
  question: () => 'Disconnect the clients and change the queues?',
  nothing: () => 'the selected queues already have this type and these arguments',
  done: () => ({ message: 'the change was already complete' }),
};

/** Describes each queue before and after the change, and what its clients notice. */
export function changeLines(
  { name, queues, copies, seconds, bytes }: VhostPlan,
  secondsWithTool = seconds,
): readonly string[] {
  if (queues.length === 0) return [];
  const keys = queues.map(asPolicyKeys);
  const about = bytes === null ? 'at least' : 'about';
  return [
    ...firstLines(queues, queueLines, 10),
    ...firstLines(copies, copyLines),
    '',
    `All clients of virtual host ${name} are disconnected for ${about} ${duration(seconds)}. ${lockOutText}`,
    ...(secondsWithTool < seconds
      ? [
          `If rabbitctl can run RabbitMQ's tools on a node, for example over SSH, ${bytes === null ? 'the minimum downtime falls to' : 'the downtime falls to about'} ${duration(secondsWithTool)}.`,
        ]
      : []),
    'Afterwards, a client that still declares the old arguments or type is refused with error 406.',
    `A moved message keeps its properties and routing key, but its exchange becomes ${entranceOf('QUEUE')}. That exchange stays, for consumers that retry by publishing to it.`,
    ...(keys.every((one) => one !== undefined)
      ? [
          `Unless clients declare the new arguments, a policy does the same without downtime: ${printJson(Object.assign({}, ...keys))}`,
        ]
      : []),
  ];
}

function queueLines(queue: PlannedQueue): readonly string[] {
  const { from, to } = typesOf(queue);
  const row = (title: string, before: string, after: string) =>
    `  ${title.padEnd(10)} ${before === after ? `${before} (unchanged)` : `${before} → ${after}`}`;
  return [
    `Queue ${queue.name}, with ${messagesText(queue.messages)}`,
    row('type', hasUndefinedType(queue.oldArguments) ? 'undefined' : from, to),
    row('arguments', settingsText(withoutType(queue.oldArguments)), settingsText(withoutType(queue.arguments))),
    row('policy', policyText(queue.before), policyText(queue.after)),
  ];
}

const settingsText = (settings: Settings): string =>
  Object.keys(settings)
    .toSorted()
    .map((key) => `${key}=${printJson(settings[key])}`)
    .join(' ') || 'none';

function policyText({ policy, operatorPolicy, definition }: EffectivePolicy): string {
  const names = [policy, operatorPolicy].filter((name) => name !== undefined);
  return names.length === 0 ? 'none' : `${names.join(' and ')}: ${settingsText(definition)}`;
}

/** Returns the policy keys that have the effect of a change, if there are such. A policy can only lower an argument's limit. */
function asPolicyKeys(queue: PlannedQueue): Settings | undefined {
  const [old, wanted] = [withoutType(queue.oldArguments), withoutType(queue.arguments)];
  const changed = Object.keys({ ...old, ...wanted }).filter(
    (key) => !haveSameArguments({ value: old[key] ?? null }, { value: wanted[key] ?? null }),
  );
  const fits = (key: string) =>
    /^x-(max-length(-bytes)?|message-ttl|expires|delivery-limit)$/.test(key)
      ? Number(wanted[key]) < Number(old[key] ?? Number.POSITIVE_INFINITY)
      : /^x-(dead-letter-.*|overflow)$/.test(key) && !(key in old);
  if (typesOf(queue).from !== typesOf(queue).to || hasUndefinedType(queue.oldArguments) || !changed.every(fits))
    return undefined;
  return Object.fromEntries(changed.map((key) => [key.slice(2), wanted[key]]));
}

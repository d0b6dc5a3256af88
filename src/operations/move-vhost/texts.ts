import { counted } from '../../format/prose.ts';
import type { RunTexts } from '../../runs/progress/run-texts.ts';
import { moveOptionsOf, type VhostMovePlan } from './options.ts';

export const vhostMoveTexts: RunTexts<VhostMovePlan> = {
  course(options, { vhostMove }) {
    const { from, to, definitionsOnly, maxOutage } = moveOptionsOf(options);
    if (definitionsOnly) return `No message moves, and ${from} goes on serving.`;
    if (vhostMove?.isRest) return `${to} goes on serving, and ${from} stays closed.`;
    const hook = options.hookSwitch ? ', runs your hook' : '';
    const limit =
      maxOutage === undefined ? '' : ` After ${maxOutage} s of downtime, or a failure, it aborts by itself.`;
    return `The run closes the virtual host on both clusters, moves the messages${hook}, and opens it on ${to}. A message leaves ${from} only after ${to} has confirmed it, so a fault can duplicate messages. Until ${to} opens, abort returns them.${limit}`;
  },
  question({ options, vhostMove }) {
    const { vhost, to, definitionsOnly } = moveOptionsOf(options);
    if (vhostMove?.isRest) return `Move the late messages of ${vhost} to ${to}?`;
    return definitionsOnly ? `Copy the definitions of ${vhost} to ${to}?` : `Move ${vhost} to ${to}?`;
  },
  nothing(plan) {
    const { vhost, from, to } = moveOptionsOf(plan.options);
    return `${vhost} has already moved to ${to}. ${stayingText(plan) ?? `No message is left on ${from}.`}`;
  },
  done: ({ options }) => ({ message: `${moveOptionsOf(options).vhost} has moved` }),
};

export const stayingText = ({ options, vhostMove }: VhostMovePlan): string | undefined =>
  vhostMove?.staying &&
  `The messages of these queues and streams stay on ${moveOptionsOf(options).from}: ${vhostMove.staying}`;

export const duplicatesText = (count: number): string =>
  `Up to ${counted(count, 'message')} may be there twice. The duplicates are not marked as redelivered.`;

/** What the operator must do once the target serves. */
export function nextSteps({ options, vhostMove }: VhostMovePlan): readonly string[] {
  const { to } = moveOptionsOf(options);
  if (vhostMove?.isRest) return [];
  return [
    ...(options.hookSwitch ? [] : [`Point the applications at ${to} now.`]),
    ...(vhostMove?.links ? [`Declare these shovels and upstreams on ${to} now: ${vhostMove.links}`] : []),
  ];
}

import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { leadersText, nodesToDo, type RunTexts } from '../../runs/progress/run-texts.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { endText, rollingTexts, turnText } from '../../runs/rolling/texts.ts';

export const restartTexts: RunTexts<Plan> = {
  ...rollingTexts,
  course: (options) =>
    `Each node in turn: ${turnText(options, workWhileDown(options))} ${endText(options)} A restart resets limits from set_vm_memory_high_watermark and set_disk_free_limit.`,
  question: (plan) =>
    `${plan.options.reboot ? 'Reboot' : 'Restart'} ${counted(nodesToDo(plan), 'node')} of ${plan.cluster}, one by one?`,
  nodeProgress: (node, { options }) =>
    node.standing === 'done' && options.ifNeeded ? 'nothing has changed' : leadersText(node),
  leftOnMachine: ({ options }, run, node) =>
    options.hookStopped &&
    `The packages of RabbitMQ and Erlang may stay on hold there until the next run with --hook-stopped. They are listed in /var/lib/rabbitctl/restarts/${node}/${run}/held`,
};

const workWhileDown = (options: RunOptions): readonly string[] => [
  ...(options.hookStopped === undefined ? [] : ['your hook (the packages of RabbitMQ and Erlang are on hold)']),
  ...(options.put === undefined ? [] : ['given the file']),
  ...(options.reboot ? ['rebooted'] : []),
];

import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import type { RunTexts } from '../../runs/progress/run-texts.ts';
import { commandToType } from '../../text/advice.ts';
import type { ShardingPlan } from './options.ts';

export const declarationTexts: RunTexts<ShardingPlan> = {
  course: () => 'The shards are declared first, then the exchange, then the bindings.',
  question: (plan) => `Declare ${nameOf(plan)} with ${shardsOf(plan)} on ${plan.cluster}?`,
  nothing: (plan) => `${nameOf(plan)} already exists`,
  done: (plan) => ({
    message: `${nameOf(plan)} has ${shardsOf(plan)}`,
    hint: [
      `Publish to the exchange ${plan.options.sharding?.name}, and consume from every shard.`,
      `To list the shards as one queue: ${commandToType('list_queues', [], { vhost: plan.options.sharding?.vhost, 'group-shards': true })}`,
    ].join('\n'),
  }),
};

export const deletionTexts: RunTexts<ShardingPlan> = {
  course: (options) =>
    `Stop the publishers first. The exchange is deleted, so that publishing to it fails. Then the shards are deleted ${losesMessages(options) ? 'with their messages' : 'when all of them are empty'}.`,
  question: (plan) =>
    `Delete ${nameOf(plan)}${losesMessages(plan.options) ? ' and its messages' : ''} from ${plan.cluster}?`,
  nothing: (plan) => `${nameOf(plan)} does not exist`,
  done: (plan) => ({ message: `${nameOf(plan)} was deleted` }),
};

const nameOf = ({ options }: ShardingPlan): string => `the sharded queue ${options.sharding?.name}`;
const shardsOf = ({ options }: ShardingPlan): string => counted(options.sharding?.shards ?? 0, 'shard');
const losesMessages = ({ overrides }: RunOptions): boolean => overrides.includes('message-loss');

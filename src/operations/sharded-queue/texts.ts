import { commandToType } from '../../advice.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { counted } from '../../format/prose.js';
import type { Plan } from '../../runs/records/plan.js';

/** The `RunTexts` of both operations. */
export const shardingTexts = {
  'declare-sharded-queue': {
    course: () => 'The shards are declared first, then the exchange, then the bindings.',
    question: (plan: Plan) => `Declare ${nameOf(plan)} with ${shardsOf(plan)} on ${plan.cluster}?`,
    nothing: (plan: Plan) => `${nameOf(plan)} already exists`,
    done: (plan: Plan) => ({
      message: `${nameOf(plan)} has ${shardsOf(plan)}`,
      hint: [
        `Publish to the exchange ${plan.options.sharding?.name}, and consume from every shard.`,
        `To list the shards as one queue: ${commandToType('list_queues', [], { vhost: plan.options.sharding?.vhost, 'group-shards': true })}`,
      ].join('\n'),
    }),
  },
  'delete-sharded-queue': {
    course: (options: RunOptions) =>
      `Stop the publishers first. The exchange is deleted, so that publishing to it fails. Then the shards are deleted ${losesMessages(options) ? 'with their messages' : 'when all of them are empty'}.`,
    question: (plan: Plan) =>
      `Delete ${nameOf(plan)}${losesMessages(plan.options) ? ' and its messages' : ''} from ${plan.cluster}?`,
    nothing: (plan: Plan) => `${nameOf(plan)} does not exist`,
    done: (plan: Plan) => ({ message: `${nameOf(plan)} was deleted` }),
  },
};

const nameOf = ({ options }: Plan): string => `the sharded queue ${options.sharding?.name}`;
const shardsOf = ({ options }: Plan): string => counted(options.sharding?.shards ?? 0, 'shard');
const losesMessages = ({ overrides }: RunOptions): boolean => overrides.includes('message-loss');

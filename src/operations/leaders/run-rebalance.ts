import { printJson } from '../../api/json.js';
import type { Cluster } from '../../cluster/cluster.js';
import { counted } from '../../format/prose.js';
import type { Result } from '../../format/result.js';
import { visibleJson, visibleLines } from '../../format/visible.js';
import { systemClock } from '../clock.js';
import { leadersByNode, type QueueWithLeader } from './leader-map.js';
import {
  moveJson,
  outcomeText,
  previewText,
  queueJson,
  type RebalanceOutcome,
  type RebalancePreview,
} from './leaders-text.js';
import { assertBalanced, previewRebalance, type RebalanceOptions, rebalance } from './rebalance-leaders.js';

/** The input of the `rebalance-leaders` command. */
export interface RebalanceCommandInput {
  readonly cluster: Cluster;
  readonly args: { readonly action: 'plan' | 'run' | undefined };
  readonly flags: RebalanceOptions;
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  note(line: string): void;
  confirm(question: string): Promise<boolean>;
}

/** Shows the preview, prompts, rebalances and verifies. Resolves to 0 on success; throws CheckFailed if verification fails. */
export function runRebalance(input: RebalanceCommandInput): Result {
  const { cluster, args, flags, signal, outputFormat } = input;
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const print = (text: string) => sink('stdout', Buffer.from(visibleLines(text)));
      const writeJson = (value: object) => sink('stdout', Buffer.from(`${visibleJson(printJson(value))}\n`));
      const preview = await previewRebalance(cluster, flags);
      const planOnly = args.action === 'plan';
      if (outputFormat !== 'json') await print(previewText(preview));
      else if (planOnly || preview.moves.length === 0) await writeJson(previewJson(preview));
      if (planOnly || preview.moves.length === 0) return 0;
      if (!(await input.confirm(confirmationText(preview)))) {
        input.note('Nothing was moved.');
        return 76;
      }
      const report = (reason: string) => input.note(reason);
      const outcome = await rebalance(cluster, flags, preview, {
        clock: systemClock,
        signal,
        report: skipRepeats(report),
      });
      if (outputFormat === 'json') await writeJson(outcomeJson(outcome));
      else await print(`\n${outcomeText(outcome)}`);
      assertBalanced(outcome, preview);
      return 0;
    },
  };
}

const confirmationText = ({ moves, cluster }: RebalancePreview): string =>
  `Move about ${counted(moves.length, 'leader')} of ${cluster}? Clients of these queues will pause briefly.`;

/** Reports a reason only when it changes. */
function skipRepeats(report: (reason: string) => void): (reason: string) => void {
  let last = '';
  return (reason) => {
    if (reason !== last) report(reason);
    last = reason;
  };
}

function previewJson({ cluster, queues, nodes, most, moves, stuck }: RebalancePreview): object {
  return {
    ...{ version: 1, cluster, most, decidedBy: 'server', nodes: countsOf(queues, nodes) },
    ...{ moves: moves.map(moveJson), stuck: stuck.map(queueJson) },
  };
}

function outcomeJson({ before, after, nodes, moved }: RebalanceOutcome): object {
  return {
    ...{ version: 1, before: countsOf(before, nodes), after: countsOf(after, nodes), moved: moved.map(moveJson) },
    leaderless: after.filter(({ leader }) => leader === undefined).map(queueJson),
  };
}

const countsOf = (queues: readonly QueueWithLeader[], nodes: readonly string[]): object =>
  Object.fromEntries(leadersByNode(queues, nodes));

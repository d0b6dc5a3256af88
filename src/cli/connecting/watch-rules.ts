import type { Settings, WatchRules } from '../../config/settings.ts';
import type { ReportGap } from '../../errors.ts';
import type { CommandClass } from '../declaration/command.ts';
import type { ParsedInput } from '../parsing/parse.ts';
import { invokedTool } from '../process/program.ts';
import { onlyReads } from './interruption.ts';

/** What a command does beside a sick member. */
export function watchRules(
  command: CommandClass,
  input: ParsedInput,
  { nodes, nodeGiven }: Settings,
  isInteractive: boolean,
  reportGap: ReportGap,
): WatchRules {
  // The tunnel to a peer may prompt while the user still answers the first prompt.
  const asksPeers = !(isInteractive && nodes.some(({ api }) => api.tunnel.value));
  // Operations and `health` compare the members themselves.
  const rules = { asksPeers, seeksMajority: !command.stopsGracefully };
  const printsAnswer = onlyReads({ command, input }) && command.hasData && !input.flags['dry-run'];
  if (!printsAnswer || !(command.repeatable || command.needs.via === 'http')) return rules;
  if (invokedTool() === undefined)
    return { ...rules, besideSilentPeer: 'known', reportMinority: reportGap, reportSilence: reportGap };
  // The node tool would ask the first node, and succeed with whatever that one sees.
  const reportMinority: ReportGap = (gap) => {
    if (!nodeGiven && gap.node !== nodes[0].name.value) reportGap(gap);
  };
  return { ...rules, besideSilentPeer: 'node-tool', reportMinority };
}

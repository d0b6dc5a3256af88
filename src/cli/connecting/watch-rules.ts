import type { Settings, WatchRules } from '../../config/settings.js';
import type { ReportGap } from '../../errors.js';
import type { CommandClass } from '../declaration/command.js';
import type { ParsedInput } from '../parsing/parse.js';
import { invokedTool } from '../process/program.js';
import { onlyReads } from './interruption.js';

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

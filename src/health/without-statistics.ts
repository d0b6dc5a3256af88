import type { ClusterNode } from '../api/nodes.ts';
import { statisticsOff } from '../checks/facts/missing-data.ts';
import type { NodeAnswers } from '../checks/facts/snapshot.ts';
import { withPartitions } from '../checks/facts/views.ts';
import { CliError, Interrupted } from '../errors.ts';
import { figuresByTool } from '../status/node-figures.ts';

/**
 * Adds memory, disk and partitions from the node tool to the view of each node whose statistics are off, or notes why
 * that failed. One node reports the partitions of all that it sees.
 */
export function withToolFigures(
  nodes: readonly NodeAnswers[],
  apiOnly: boolean,
  skip: readonly string[],
): Promise<readonly NodeAnswers[]> {
  const first = nodes.find(({ view }) => view !== undefined);
  return Promise.all(
    nodes.map(async (member): Promise<NodeAnswers> => {
      if (member.view === undefined || member.overview?.disable_stats !== true) return member;
      if (apiOnly) return { ...member, withoutFigures: `${statisticsOff}, and --api-only forbids the node tool` };
      let view: readonly ClusterNode[] = member.view;
      try {
        const figures = skip.includes('memory') && skip.includes('disk') ? {} : await figuresByTool(member.node);
        view = view.map((row) => (row.name === member.name ? { ...row, ...figures } : row));
        if (member === first && !skip.includes('partitions')) view = await withPartitions(member, view);
        return { ...member, view };
      } catch (error) {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        return { ...member, view, withoutFigures: `${statisticsOff}, and the node tool failed: ${error.message}` };
      }
    }),
  );
}

// Checks that the nodes of a cluster can take the messages of a move.

import type { ClusterNode } from '../../api/nodes.ts';
import { notChecked, type RunFinding } from '../../checks/preflight/verdict.ts';
import { commandToType } from '../../text/advice.ts';

interface Nodes {
  readonly nodes: readonly ClusterNode[];
}

export const unfitNodes = ({ nodes }: Nodes, health = commandToType('health')): readonly RunFinding[] =>
  nodes.flatMap((node) => {
    const problem = problemOf(node);
    if (problem === undefined) return [];
    return {
      level: 'blocker',
      node: node.name ?? '',
      problem,
      advice: `For the remedy: ${health}`,
    };
  });

function problemOf({
  running,
  being_drained,
  partitions,
  mem_alarm,
  disk_free_alarm,
}: ClusterNode): string | undefined {
  if (running === false) return 'is not running, so new quorum queues would lack a replica';
  if (being_drained === true) return 'is in maintenance mode';
  if (partitions !== undefined && partitions.length > 0) return `is cut off from ${partitions.join(', ')}`;
  return mem_alarm || disk_free_alarm
    ? `has a ${mem_alarm ? 'memory' : 'disk'} alarm, which keeps messages from moving`
    : undefined;
}

const notReported = (node: string, figure: string): RunFinding =>
  notChecked(`the node does not report its ${figure}`, node);

export const smallDisks = ({ nodes }: Nodes, bytes: number): readonly RunFinding[] =>
  nodes.flatMap(({ name = '', disk_free: free, disk_free_limit: limit }) => {
    if (typeof free !== 'number' || typeof limit !== 'number') return [notReported(name, 'free disk space')];
    if (free - limit >= bytes) return [];
    const problem = `the move needs ${sizeText(bytes)} of disk, and ${sizeText(Math.max(0, free - limit))} are free above disk_free_limit`;
    const advice = 'free up space, or let consumers shorten the queues';
    return [{ level: 'blocker', node: name, problem, advice, separator: ': ', override: 'small-disk' }];
  });

export const smallMemory = ({ nodes }: Nodes, bytes: number): readonly RunFinding[] =>
  nodes.flatMap(({ name = '', mem_used: used, mem_limit: limit }) => {
    if (typeof used !== 'number' || typeof limit !== 'number') return [notReported(name, 'memory use')];
    if (limit - used >= bytes) return [];
    const problem = `the quorum queues need ${sizeText(bytes)} of memory, and ${sizeText(Math.max(0, limit - used))} are free below the watermark`;
    const advice = 'let consumers shorten the queues';
    return [{ level: 'blocker', node: name, problem, advice, separator: ': ', override: 'low-capacity' }];
  });

export function sizeText(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power === 0 ? `${bytes} B` : `${(bytes / 1024 ** power).toFixed(1)} ${'KMGT'[power - 1]}iB`;
}

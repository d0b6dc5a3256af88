/** Why a check of a node's importance to its peers does not apply, in the node tool's text and JSON wording. */
export interface CheckExemption {
  readonly text: string;
  readonly json: string;
}

/** The server gives a reason only for a single-node cluster (rabbit_mgmt_wm_health_check_node_is_quorum_critical). */
export function singleNodeExemption(reason: string, node: string): CheckExemption | undefined {
  if (reason !== 'single node cluster') return undefined;
  const end = 'seems to be the only one in a single node cluster, the check does not apply';
  return { text: `Node ${node} ${end}`, json: `Target node ${end}` };
}

import type { ManagementApi } from '../../api/management-api.ts';
import { listQueues } from '../../api/queues.ts';
import { listExchangeNames } from '../../api/topology.ts';
import { listVhosts, startVhost } from '../../api/vhosts.ts';
import { CheckFailed } from '../../errors.ts';
import { type commandToType, lines } from '../../text/advice.ts';

/** The broker declares this one last, and then starts the virtual host. */
const lastBuiltIn = 'amq.rabbitmq.trace';

/**
 * The broker stops creating a virtual host when the client's connection ends, and a second request does not finish the
 * work. Starts such a virtual host, or throws CheckFailed: no client can declare the built-in exchanges.
 * `advise` builds a command for the cluster of `api`.
 */
export async function demandWholeVhost(api: ManagementApi, name: string, advise: typeof commandToType): Promise<void> {
  const vhost = (await listVhosts(api, ['name', 'cluster_state'])).find((one) => one.name === name);
  if (vhost === undefined || (await listQueues(api, name, ['name'])).length > 0) return;
  if (!(await listExchangeNames(api, name)).includes(lastBuiltIn))
    throw new CheckFailed(`virtual host ${name} lacks built-in exchanges, because its creation was interrupted`, {
      hint: lines(
        `It has no queues. If you gave it permissions, policies, exchanges or shovels, save them: ${advise('export_definitions', ['FILE'])}`,
        `Delete it, and the run creates it again when you resume: ${advise('delete_vhost', [name])}`,
      ),
    });
  for (const [node, state] of Object.entries(vhost.cluster_state ?? {}))
    if (state === 'stopped') await startVhost(api, name, node);
}

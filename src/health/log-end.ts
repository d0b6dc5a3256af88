import { listLogFiles } from '../checks/applications/read-refusals.ts';
import { withoutCutEntry } from '../checks/facts/log-entries.ts';
import type { Node } from '../cluster/cluster.ts';
import { readContainerLog } from '../machines/containers/container-log.ts';
import { runAsOwner } from '../ssh/sudo.ts';

const lines = 3000;

/** Returns the last lines of a node's log; empty if it has none that can be read. Throws API and SSH errors. */
export async function readLogEnd({ name, api, host }: Node): Promise<string> {
  const files = (await listLogFiles(api)).get(name) ?? [];
  const file = files.find((one) => one.startsWith('/') && !one.endsWith('_upgrade.log'));
  if (file !== undefined) {
    const { stdout } = await runAsOwner(host, ['tail', '-n', String(lines), '--', file], { deadline: 10_000 });
    return stdout.split('\n').length > lines ? withoutCutEntry(stdout) : stdout;
  }
  if (host.container === undefined) return '';
  const { text, isShortened } = await readContainerLog(host.container, { lines });
  return isShortened ? withoutCutEntry(text) : text;
}

import type { NamedNode } from '../../checks/facts/node-queries.ts';
import { CheckFailed } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';

/** Writes lines of rabbitmq.conf, which hold no secret, to a file of their own. Throws CheckFailed and the errors of `runAsOwner`. */
export async function addSettingsFile(
  { name, node }: NamedNode,
  path: string,
  lines: readonly string[],
  timeout: number,
): Promise<void> {
  const argv = ['sh', '-c', addSettingsScript, 'rabbitctl', path];
  const input = `${lines.join('\n')}\n`;
  const { code, stderr } = await runAsOwner(node.host, argv, { input, deadline: timeout * 1000 });
  if (code === 0) return;
  const hint = `Make sure that the file can be written, then resume. It needs: ${lines.join(', ')}`;
  throw new CheckFailed(`cannot write ${path} for ${name}: ${stderr.trim()}`, { node: name, hint });
}

export const addSettingsScript = script('operations/rolling-restart/scripts/add-settings.sh');

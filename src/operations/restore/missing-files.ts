import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import { runAsKeeper } from '../../machines/broker/broker-scripts.ts';
import type { BackedUpNode } from '../../runs/backup-files/backup-directory.ts';
import { findOmittedFiles, isSettingsFile } from '../../runs/backup-files/omitted-files.ts';

export const missingFilesCheck = 'omitted-files';

/**
 * Names the files that neither the backup nor the machine has, and blocks if the settings need one. Throws CheckFailed,
 * and the errors of `readArchive` and `runAsKeeper`.
 */
export async function missingFileVerdicts(
  directory: string,
  member: QueryableMember,
  node: BackedUpNode,
): Promise<readonly Verdict[]> {
  const omitted = await findOmittedFiles(directory, node);
  const unreadable = await findUnreadable(member, [...omitted.needed, ...omitted.others]);
  const needed = omitted.needed.filter((path) => unreadable.includes(path));
  const others = omitted.others.filter((path) => unreadable.includes(path));
  const about = { check: missingFilesCheck, node: node.name } as const;
  const verdicts: Verdict[] = [];
  if (needed.length > 0) {
    const problem = [
      'the settings need these files, which the backup lacks. On the machine they are missing, unreadable or only a template:',
      ...needed.map((path) => `  ${path}`),
    ].join('\n');
    const advice = "Put them there before the node starts, readable by the broker's user.";
    verdicts.push({ ...about, level: 'blocker', problem, advice, override: 'missing-files' });
  }
  if (others.length > 0) {
    const problem = `these files are neither in the backup nor readable on the machine. No setting contains their paths, so the broker may not need them: ${others.join(', ')}`;
    verdicts.push({ ...about, level: 'warning', problem });
  }
  const kept = node.leftOut.filter((path) => isSettingsFile(path) && !unreadable.includes(path));
  if (kept.length > 0) {
    const problem = 'the backup omitted some configuration files because they held a secret';
    const advice = `check that the machine has the right versions of them, and the files that they refer to: ${kept.join(', ')}`;
    verdicts.push({ ...about, level: 'warning', problem, separator: '; ', advice });
  }
  return verdicts;
}

async function findUnreadable({ name, node }: QueryableMember, paths: readonly string[]): Promise<readonly string[]> {
  if (paths.length === 0) return [];
  const argv = ['sh', '-c', unreadableScript, 'rabbitctl', ...paths];
  const { code, stdout, stderr } = await runAsKeeper(node, argv, { deadline: 60_000 });
  if (code === 0) return stdout.split('\n');
  throw new CheckFailed(`the files of ${name} could not be checked`, { node: name, hint: stderr.trim() });
}

// A package may install a settings file that has only comments.
const unreadableScript = `
for file; do
  case $file in *.conf | *.config) grep -qs '^[[:space:]]*[^#%[:space:]]' -- "$file" ;; *) [ -r "$file" ] ;; esac ||
    printf '%s\\n' "$file"
done
`;

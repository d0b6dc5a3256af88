import { CheckFailed } from '../errors.js';
import { runAsRabbitmq } from '../ssh/sudo.js';
import type { NamedNode } from './node-queries.js';
import { fileRules } from './tables/config-keys.js';
import type { ConfigFinding } from './tables/config-rules.js';
import { isInterpolated, settingsOfConf } from './tables/config-settings.js';
import { entersSpan } from './tables/upgrade-path.js';

/**
 * Finds files that rabbitmq.conf names and that the target refuses. Their content stays on the node. Throws CheckFailed
 * and the errors of `runAsRabbitmq`.
 */
export async function configuredFileFindings(
  member: NamedNode,
  conf: string,
  from: string,
  to: string,
): Promise<readonly ConfigFinding[]> {
  const rules = fileRules.filter((rule) => entersSpan(rule, from, to));
  const files = settingsOfConf(conf).flatMap(({ name, value: path }) => {
    const rule = rules.find(({ key }) => key.test(name));
    return rule === undefined ? [] : [{ name, path, ...rule }];
  });
  if (files.length === 0) return [];
  const states = await fileStates(
    member,
    files.map(({ path }) => path),
  );
  return files.flatMap(({ name, path, requires, since }, index) => {
    const source = `schemas of v${since}`;
    const finding = (level: ConfigFinding['level'], problem: string) => [
      { level, message: `${name} ${problem} (${source})`, source },
    ];
    if (isInterpolated(path)) {
      const wanted = requires === 'pem' ? 'a PEM file' : 'a readable file';
      return finding('warning', `uses a variable and was not checked: make sure that it names ${wanted}`);
    }
    if (states[index] === 'unreadable') {
      return finding(
        'blocker',
        `names ${path}, which the user rabbitmq cannot read, and the broker does not boot with it: correct the path or the permissions`,
      );
    }
    if (requires === 'readable' || states[index] === 'pem') return [];
    return finding(
      'blocker',
      `names ${path}, which is not a PEM file, and the broker does not boot with it: convert the file to PEM`,
    );
  });
}

async function fileStates({ name, node }: NamedNode, paths: readonly string[]): Promise<readonly string[]> {
  const { code, stdout, stderr } = await runAsRabbitmq(node.host, ['sh', '-c', script, 'rabbitctl', ...paths], {
    deadline: 60_000,
  });
  const states = stdout.match(/^(pem|readable|unreadable)$/gm) ?? [];
  if (code === 0 && states.length === paths.length) return states;
  throw new CheckFailed(`the files that the settings of ${name} name cannot be inspected`, {
    node: name,
    hint: stderr.trim(),
  });
}

// Relative paths start at the broker's home. Only regular files are opened, because a pipe would block.
const script = `
cd ~rabbitmq 2>/dev/null
for file; do
  if [ ! -r "$file" ]; then echo unreadable
  elif [ -f "$file" ] && head -c 16777216 <"$file" | grep -aq '^-----BEGIN '; then echo pem
  else echo readable; fi
done
`;

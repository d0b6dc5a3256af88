import { CheckFailed } from '../../errors.js';
import type { Output } from '../host.js';
import { fillTemplate, type TemplateTarget } from './command-templates.js';
import type { PackageManager } from './package-manager.js';
import { rabbitVersion } from './package-version.js';

/**
 * Manages RabbitMQ through the operator's own commands. Other packages, install times and holds are unknown: a node is
 * done when both the version command and the broker report the target. Any target is accepted; an unavailable version
 * fails in `stage` or `install`.
 */
export function commandPackages({ runner, node, templates }: TemplateTarget): PackageManager {
  const run = async (
    templateName: keyof typeof templates,
    argv: readonly string[],
    deadline: number,
  ): Promise<Output> => {
    const output = await runner.run(argv, { deadline });
    if (output.code === 0) return output;
    throw new CheckFailed(`the ${templateName} command of ${node} failed with code ${output.code}`, {
      node,
      hint: (output.stderr || output.stdout).trim(),
    });
  };
  const version = async (): Promise<string> => {
    const printed = (await run('version', fillTemplate(templates.version, node), 120_000)).stdout.trim();
    if (/^\S+$/.test(printed)) return printed;
    throw new CheckFailed(`the version command of ${node} does not print a version`, {
      node,
      hint: printed === '' ? 'It prints nothing.' : `It prints:\n${printed}\nIt must print only the version.`,
    });
  };
  const install = (wanted: string) => fillTemplate(templates.install ?? [], node, wanted);
  return {
    name: 'command',
    installed: async () => {
      const current = await version();
      const packages = [{ name: 'rabbitmq', version: current }];
      return { version: current, rabbitmq: rabbitVersion(current), installedAt: 0, held: false, packages };
    },
    candidate: async (target) => target,
    changes: async (wanted) => {
      const current = await version();
      return current === wanted ? [] : [{ name: 'rabbitmq', from: current, to: wanted }];
    },
    stage: async (wanted, deadline = 1_800_000) => {
      if (templates.stage !== undefined) await run('stage', fillTemplate(templates.stage, node, wanted), deadline);
    },
    installArgv: install,
    restoreArgv: ([old]) => install(old?.version ?? ''),
    wayBack: ([old]) => [install(old?.version ?? ''), fillTemplate(templates.start, node)],
    hold: async () => {},
  };
}

import type { Member } from '../../cluster/stored-runs/member.ts';
import { CliError, Interrupted } from '../../errors.ts';
import { inspectContainer } from '../../machines/broker/container-broker.ts';
import { ComposeProject } from '../../machines/packages/compose-project.ts';
import { versionVariable } from '../../machines/packages/image-tag.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { compareVersions } from '../../versions/capabilities.ts';

export const composeCourse = `Compose recreates each container with the new image, and ${versionVariable} in the project's .env gets the new version. There is no trial boot and no copy of the data.`;

export const avoidComposeUp =
  'Until the run has ended, do not run docker compose up: it would replace all containers that differ from .env at once.';

/**
 * Ends a run: each project's variable gets the highest version of its containers, so that `docker compose up` never
 * downgrades one. A failure is only a warning, because it must not keep a run open.
 */
export async function settleComposeVersion({ members, emit }: Engine): Promise<void> {
  const warn = (message: string) => emit({ event: 'warning', message });
  try {
    const all = (await Promise.all(members.map(composeStateOf))).flat();
    for (const place of new Set(all.map((one) => one.place))) {
      const own = all.filter((one) => one.place === place).toSorted((a, b) => compareVersions(b.version, a.version));
      const [newest] = own;
      if (newest === undefined) continue;
      await newest.project.saveVersion(newest.value);
      const has = `${place} has ${versionVariable}=${newest.value}`;
      const behind = own.filter(({ version }) => version !== newest.version).map(({ name }) => name);
      if (behind.length === 0) emit({ event: 'note', message: `${has}, as its containers do` });
      else
        warn(
          `${has}, so docker compose up would replace ${behind.join(' and ')} at once. Upgrade with rabbitctl instead`,
        );
    }
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    warn(
      `${error.message}. Before the next docker compose up, set ${versionVariable} to the highest version that runs`,
    );
  }
}

async function composeStateOf({ name, node, packages }: Member) {
  const { container } = node.host;
  if (container === undefined) return [];
  const [facts, { version, packages: variables }] = await Promise.all([
    inspectContainer(container),
    packages.installed(),
  ]);
  const project = new ComposeProject(container, facts);
  const place = `${project.envFile} on ${container.machine.name}`;
  return [{ name, project, place, version, value: variables[0]?.version ?? version }];
}

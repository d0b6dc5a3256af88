import { CheckFailed, DataError, Defect, Unavailable } from '../../errors.ts';
import type { Container } from '../../ssh/container.ts';
import { askEngine, type ContainerFacts, inspectContainer } from '../broker/container-broker.ts';
import { engineOf } from '../containers/docker.ts';
import { ComposeProject } from './compose-project.ts';
import { versionInTag, versionVariable } from './image-tag.ts';
import type { PackageManager } from './package-manager.ts';

/**
 * Installs a version by recreating a Compose container with another image. The only "package" is the value of the
 * variable that gives the container's image. `installed` also works without Compose.
 */
export function composePackages(container: Container): PackageManager {
  let latest: ContainerFacts | undefined;
  const project = (): ComposeProject => {
    if (latest === undefined) throw new Defect('the Compose project was used before the container was inspected');
    return new ComposeProject(container, latest);
  };
  const installed = async () => {
    latest = await inspectContainer(container);
    const version = await versionOfImage(container, latest.Image);
    const packages = [{ name: versionVariable, version: versionInTag(latest.Config.Image) ?? version }];
    return { version, rabbitmq: version, installedAt: 0, held: false, packages };
  };
  return {
    name: 'command',
    installed,
    candidate: async (target) => {
      if (/^\d+\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?$/.test(target)) return target;
      throw new DataError(`an image is chosen by a full version such as 4.2.5, not "${target}"`);
    },
    erlangOffers: async () => [],
    pinnedDowngrades: async () => [],
    changes: async (to) => {
      const { version: from } = await installed();
      return from === to ? [] : [{ name: 'rabbitmq', from, to }];
    },
    stage: async (version, deadline = 1_800_000): Promise<undefined> => {
      latest = await inspectContainer(container);
      const image = (await project().config(version)).services[project().service]?.image ?? '';
      if (await hasImage(container, image, version)) return;
      const { code, stderr } = await container.machine.run([...engineOf(container), 'pull', '-q', image], { deadline });
      if (code !== 0 || !(await hasImage(container, image, version)))
        throw new Unavailable(`${container.machine.name} cannot pull ${image}`, { hint: stderr.trim() });
    },
    installArgv: (version) => project().recreateArgv(version, true),
    // Other containers may have the new image, so the file keeps its value until the run ends.
    restoreArgv: ([old]) => project().recreateArgv(old?.version ?? '', false),
    wayBack: () => [],
    hold: async () => {},
  };
}

/** Whether the engine has the image. Throws CheckFailed if another version of RabbitMQ is in it. */
export async function hasImage(container: Container, image: string, version: string): Promise<boolean> {
  const argv = [...engineOf(container), 'image', 'inspect', '--format', '{{.Id}}', image];
  const { code, stdout } = await container.machine.run(argv, { deadline: 60_000 });
  if (code !== 0) return false;
  const found = await versionOfImage(container, stdout.trim());
  if (found === version) return true;
  throw new CheckFailed(`the image ${image} has RabbitMQ ${found}, not ${version}`, {
    hint: `Pull or build the right image under that name on ${container.machine.name}.`,
  });
}

/** By image id, which stands for its content. */
const versions = new Map<string, Promise<string>>();

/** Asks the node tool in a container without network or data: a tag proves nothing. */
function versionOfImage(container: Container, id: string): Promise<string> {
  const argv = [
    ...engineOf(container),
    'run',
    '--rm',
    '--network',
    'none',
    '--entrypoint',
    'rabbitmqctl',
    id,
    'version',
  ];
  const version =
    versions.get(id) ??
    askEngine(container, argv).then(
      (text) => text.trim().split('\n').at(-1) ?? '',
      (error: unknown) => {
        versions.delete(id);
        throw error;
      },
    );
  versions.set(id, version);
  return version;
}

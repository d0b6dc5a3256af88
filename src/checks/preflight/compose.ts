import { createHash } from 'node:crypto';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { CheckFailed, CliError, Interrupted } from '../../errors.ts';
import { askEngine, type ContainerFacts, inspectContainer } from '../../machines/broker/container-broker.ts';
import { engineOf } from '../../machines/containers/docker.ts';
import { hasImage } from '../../machines/packages/compose.ts';
import { type ComposeConfig, ComposeProject } from '../../machines/packages/compose-project.ts';
import { versionInTag, versionVariable } from '../../machines/packages/image-tag.ts';
import type { Container } from '../../ssh/container.ts';
import { commandOnEngine, lines } from '../../text/advice.ts';
import { pluginsOf } from '../../versions/config-rules.ts';
import { joinNames, messageOf } from '../finding.ts';
import { readNodePlugins } from '../survey/node-plugins.ts';
import { type MemberSurvey, pendingMembers } from '../survey/survey.ts';
import { blocker, type Check, errorBlocker, notChecked, type RunFinding, toVerdicts, warning } from './verdict.ts';

/** Checks that Compose would give each container the new image, and take nothing away from it. */
export const compose: Check = async (survey, options) => {
  if (options.byEngine !== true || options.target === undefined) return [];
  const turns = pendingMembers(survey, options);
  const found = await Promise.all(
    turns.map(async (surveyed) => {
      const { container } = surveyed.member.node.host;
      // The check `packages` reports these.
      if (!container || !surveyed.candidate || !surveyed.installed) return [];
      const findings = await findingsOf(container, surveyed, surveyed.candidate).catch((error: unknown) => {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        return [errorBlocker(error)];
      });
      return findings.map((finding) => ({ ...finding, node: surveyed.name }));
    }),
  );
  const seenAll = turns.every(({ candidate, installed }) => candidate && installed);
  return toVerdicts('compose', found.flat(), 'Compose changes only the image of each container', seenAll);
};

async function findingsOf(
  container: Container,
  { name, member, overview, view, installed }: MemberSurvey,
  target: string,
): Promise<readonly RunFinding[]> {
  const facts = await inspectContainer(container);
  const project = new ComposeProject(container, facts);
  const { service, envFile } = project;
  const files = project.files.join(' and ');
  const current = installed?.packages[0]?.version ?? '';
  const [before, after, hash, { isWritable, isOverridden }, imageEnv] = await Promise.all([
    project.config(current),
    project.config(target),
    project.hashWith(current),
    project.access(),
    askEngine(container, [...engineOf(container), 'image', 'inspect', '--format', '{{json .Config.Env}}', facts.Image]),
  ]);
  const [old, image = ''] = [before, after].map(({ services }) => services[service]?.image);
  if (versionInTag(image) !== target || (image === old && current !== target)) {
    const line = `image: ${facts.Config.Image.replace(/(:(latest|[\d.]*)-?([^:/@]*))?(@.*)?$/, (_, _tag, _version, rest) => `:\${${versionVariable}}${rest ? `-${rest}` : ''}`)}`;
    const advice = `Write "${line}" in ${files}, and ${versionVariable}=${current} in ${envFile}`;
    return [blocker(`${versionVariable} does not set the tag of its image`, '. ', advice)];
  }
  const lost = lostVariables(facts, JSON.parse(imageEnv) ?? [], before.services[service]?.environment ?? {});
  const ifMeant = `If you want that change, apply it first, to one node at a time: ${project.commandToType('up', '-d', '--no-deps', service)}`;
  const directory = view?.find((node) => node.name === name)?.db_dir ?? usualDirectory;
  const problems = [
    isOverridden &&
      blocker(
        `your shell exports ${versionVariable}, which overrides ${envFile}: a later docker compose up would go back to that version`,
        '. ',
        "Unset it, also in the shell's profile",
      ),
    !isWritable &&
      blocker(`${envFile} is not writable, and the run must set ${versionVariable} there`, '. ', 'Log in as its owner'),
    old !== facts.Config.Image &&
      versionInTag(facts.Config.Image) !== undefined &&
      blocker(
        `its container has the image ${facts.Config.Image}, but the project gives ${old} for that version`,
        '. ',
        lines(`Correct ${files}.`, ifMeant),
      ),
    lost.length > 0 &&
      blocker(
        `a new container would lose or change ${joinNames(lost)}`,
        '. ',
        lines(`If a value came from a shell, put it into ${envFile}.`, ifMeant),
      ),
    await wayBackProblem(container, facts, installed?.version ?? ''),
    hostNameProblem(facts, after, project),
    volumeProblem(facts, after, project, directory),
    await networkProblem(container, facts, after, project),
  ].flatMap((problem) => problem || []);
  if (problems.length > 0) return problems;
  const isPulled = await hasImage(container, image, target);
  // Until the run has pulled the new image, the old one stands for it.
  const next = { container, facts, project, config: after, image: isPulled ? image : facts.Image };
  const changed = 'its service differs from its container, and the new container gets those changes too';
  const check = `Check ${files}, and put the variables that came from a shell into ${envFile}`;
  return [
    ...(overview === undefined ? [] : await pluginFindings(member, next)),
    ...(hash === project.hash ? [] : [warning(changed, '. ', check)]),
    ...(isPulled
      ? []
      : [warning(`${image} is not on ${container.machine.name}: the run pulls and checks it before it stops a node`)]),
  ];
}

interface NextContainer {
  readonly container: Container;
  readonly facts: ContainerFacts;
  readonly project: ComposeProject;
  readonly config: ComposeConfig;
  readonly image: string;
}

/** The official image keeps enabled_plugins outside its volume, so a new container has only the plugins of the image. */
async function pluginFindings(member: Member, next: NextContainer): Promise<readonly RunFinding[]> {
  const { service, files } = next.project;
  const { plugins, file } = await readNodePlugins(member);
  const given = await pluginsOfNext(next, file);
  if (given === 'the same') return [];
  if (given === 'unknown') return [notChecked(`the project gives a new container its own ${file}`)];
  const lacking = plugins.filter((plugin) => !given.includes(plugin));
  if (lacking.length === 0) return [];
  const advice = `Write "RABBITMQ_ENABLED_PLUGINS: ${plugins.join(',')}" into the environment of ${service} in ${files.join(' and ')}`;
  return [
    { ...blocker(`a new container would not have ${lacking.join(', ')}`, '. ', advice), override: 'lost-plugins' },
  ];
}

async function pluginsOfNext({ container, facts, project, config, image }: NextContainer, file: string) {
  const { environment, volumes = [], configs = [], command, entrypoint } = config.services[project.service] ?? {};
  // Each boot writes this list into the file.
  const listed = environment?.RABBITMQ_ENABLED_PLUGINS;
  if (typeof listed === 'string') return listed === 'ALL' ? 'the same' : pluginsOf(listed);
  const isSamePath = (environment?.RABBITMQ_ENABLED_PLUGINS_FILE ?? file) === file;
  if (isSamePath && volumeProblem(facts, config, project, file) === undefined) return 'the same';
  if ([...volumes, ...configs].some(({ target }) => `${file}/`.startsWith(`${target}/`))) return 'unknown';
  const read = ['--entrypoint', 'sh', image, '-c', '[ ! -e "$0" ] || cat "$0"', file];
  const ofImage = await askEngine(container, [...engineOf(container), 'run', '--rm', '--network', 'none', ...read]);
  // A start script may enable further plugins.
  return [...pluginsOf(ofImage), ...([entrypoint, command].join(' ').match(/\w+/g) ?? [])];
}

/** `up` recreates a network whose definition has changed. It disconnects the container, and fails while the peers use the network. */
async function networkProblem(
  container: Container,
  { NetworkSettings }: ContainerFacts,
  config: ComposeConfig,
  { service, files }: ComposeProject,
): Promise<RunFinding | undefined> {
  const { networks = {}, network_mode: mode } = config.services[service] ?? {};
  const next = Object.keys(networks).map((key) => config.networks?.[key]);
  const remedy = `Undo that change in ${files.join(' and ')}. A network can change only while all nodes are stopped`;
  for (const name of Object.keys(NetworkSettings?.Networks ?? {}).filter(
    (one) => one !== (mode === 'default' ? 'bridge' : mode),
  )) {
    const network = next.find((one) => one?.name === name);
    if (network === undefined)
      return blocker(
        `a new container would not be on the network ${name}, and may not reach its peers`,
        '. ',
        `Give ${service} that network in ${files.join(' and ')}`,
      );
    if (network.external) continue;
    const inspect = [...engineOf(container), 'network', 'inspect', '--format', '{{json .Labels}}', name];
    const hash = JSON.parse(await askEngine(container, inspect))?.['com.docker.compose.config-hash'];
    // Compose keeps a network without this label, which it has set since 2.31.
    if (hash && hash !== networkHash(network))
      return blocker(
        `the definition of the network ${name} has changed, and Compose would disconnect the container`,
        '. ',
        remedy,
      );
  }
  return undefined;
}

/** Compose hashes the JSON that `config` prints for a network, and its encoder escapes these three characters. */
const networkHash = (network: object): string =>
  createHash('sha256')
    .update(JSON.stringify(network).replace(/[<>&]/g, (sign) => `\\u00${sign.charCodeAt(0).toString(16)}`))
    .digest('hex');

const usualDirectory = '/var/lib/rabbitmq/mnesia';

/** The project's files may have changed since the plan. Throws CheckFailed if a new container would start empty or cut off. */
export async function assertKeepsData({ name, node }: Member, version: string): Promise<void> {
  const { container } = node.host;
  if (container === undefined) return;
  const facts = await inspectContainer(container);
  const project = new ComposeProject(container, facts);
  const config = await project.config(version);
  const mounts = (facts.Mounts ?? []).filter(({ Type }) => Type === 'volume' || Type === 'bind');
  const holdsUsual = mounts.some(({ Destination }) => `${usualDirectory}/`.startsWith(`${Destination}/`));
  const directories = holdsUsual
    ? [usualDirectory]
    : mounts.flatMap(({ Type, Destination }) => (Type === 'volume' ? Destination : []));
  const problem =
    hostNameProblem(facts, config, project) ??
    directories.map((directory) => volumeProblem(facts, config, project, directory)).find(Boolean) ??
    (await networkProblem(container, facts, config, project));
  if (problem) throw new CheckFailed(`${name} cannot be recreated: ${messageOf(problem)}`, { node: name });
}

/** A pull moves a tag such as `4-management`, and an abort would then not bring the old version back. */
function wayBackProblem(container: Container, { Config, Image }: ContainerFacts, version: string) {
  return hasImage(container, Config.Image, version).then(
    () => undefined,
    (error: unknown) => {
      if (!(error instanceof CheckFailed)) throw error;
      const advice = `Give the tag back to its image: ${commandOnEngine(container, ['tag', Image, Config.Image])}`;
      return blocker(`${error.message}, so an abort could not restore the present image`, '. ', advice);
    },
  );
}

/** The engine adds some variables itself. */
const notFromProject = new RegExp(`^(${versionVariable}|HOME|HOSTNAME|TERM|container|\\w+_(proxy|PROXY))$`);

/** Returns the names of the container's variables that neither its image nor the project gives it. */
function lostVariables(
  { Config }: ContainerFacts,
  ofImage: readonly string[],
  ofProject: Readonly<Record<string, string | null>>,
): readonly string[] {
  return (Config.Env ?? []).flatMap((entry) => {
    const [name = '', value] = entry.split(/=(.*)/s);
    const next = ofProject[name];
    const isKept = typeof next === 'string' ? next === value : value === undefined || ofImage.includes(entry);
    return isKept || notFromProject.test(name) ? [] : [name];
  });
}

/** A node finds its data by its name, which has the host name unless RABBITMQ_NODENAME gives another. */
function hostNameProblem({ Config }: ContainerFacts, config: ComposeConfig, { service, files }: ComposeProject) {
  const { hostname, environment } = config.services[service] ?? {};
  if (hostname === Config.Hostname || (!hostname && environment?.RABBITMQ_NODENAME?.includes('@'))) return undefined;
  const advice = `Write "hostname: ${Config.Hostname}" for ${service} in ${files.join(' and ')}`;
  return blocker('a new container would get another host name, and start as an empty node', '. ', advice);
}

function volumeProblem({ Mounts }: ContainerFacts, config: ComposeConfig, project: ComposeProject, directory: string) {
  const holder = <T>(mounts: readonly T[], pathOf: (mount: T) => string) =>
    mounts
      .filter((mount) => `${directory}/`.startsWith(pathOf(mount).replace(/\/?$/, '/')))
      .toSorted((one, other) => pathOf(other).length - pathOf(one).length)[0];
  const now = holder(Mounts ?? [], ({ Destination }) => Destination);
  const next = holder(config.services[project.service]?.volumes ?? [], ({ target }) => target);
  if (now?.Type !== 'volume' && now?.Type !== 'bind')
    return blocker(
      `its data in ${directory} is on no volume, so a new container would start empty`,
      '. ',
      'Replace it by a node that has one',
    );
  const source = now.Type === 'volume' ? (now.Name ?? '') : now.Source;
  const nextSource = next?.type === 'volume' ? config.volumes?.[next.source ?? '']?.name : next?.source;
  // Compose hands an anonymous volume on to the new container, unless the project mounts something else there.
  const isHandedOn =
    /^[0-9a-f]{64}$/.test(source) &&
    (next === undefined || next.target.length < now.Destination.length || (next.type === 'volume' && !next.source));
  if (isHandedOn || (nextSource === source && next?.target === now.Destination)) return undefined;
  const advice = `Correct the volumes of ${project.service} in ${project.files.join(' and ')}`;
  return blocker(`its data is on ${source}, which a new container would not have at ${now.Destination}`, '. ', advice);
}

import { Unavailable } from '../../errors.ts';
import { type Container, containerText } from '../../ssh/container.ts';
import { directLauncher, type JobState, type Launcher } from '../../ssh/launcher.ts';
import { withoutCompose } from '../containers/container-state.ts';
import { engineOf } from '../containers/docker.ts';
import type { BrokerProbe, BrokerService } from './broker-service.ts';

/** The fields of `docker inspect` that runs read. `Config.Env` holds secrets. */
export interface ContainerFacts {
  readonly Id: string;
  /** The id of the image. */
  readonly Image: string;
  readonly Path: string;
  readonly Args: readonly string[] | null;
  /** The engine's own restarts since the last `start`. */
  readonly RestartCount: number;
  readonly State: { readonly Status: string; readonly ExitCode: number; readonly StartedAt: string };
  readonly Config: {
    readonly Image: string;
    readonly Hostname: string;
    readonly Env: readonly string[] | null;
    readonly Labels: Readonly<Record<string, string>> | null;
  };
  readonly HostConfig: { readonly AutoRemove?: boolean };
  readonly NetworkSettings?: { readonly Networks?: Readonly<Record<string, unknown>> | null };
  readonly Mounts: readonly { Type: string; Name?: string; Source: string; Destination: string }[] | null;
}

/** Asks the engine about a container, running or not. Throws Unavailable, and the errors of Host.run. */
export async function inspectContainer(container: Container): Promise<ContainerFacts> {
  const { name } = (await withoutCompose(container)) ?? container;
  const argv = [...engineOf(container), 'container', 'inspect', '--format', '{{json .}}', name];
  const text = await askEngine(container, argv);
  try {
    return JSON.parse(text) as ContainerFacts;
  } catch {
    // The parser's message would quote the text.
    throw new Unavailable(`the engine's description of ${containerText(container)} is not JSON`);
  }
}

/** Returns the stdout of a command on the engine's machine. Throws Unavailable if it fails. */
export async function askEngine(container: Container, argv: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await container.machine.run(argv, { deadline: 120_000 });
  if (code === 0) return stdout;
  throw new Unavailable(`the engine cannot report on ${containerText(container)}`, { hint: stderr.trim() });
}

/** Whether stopping and starting the container stops and starts its broker. A stop deletes a container of `run --rm`. */
export const isBrokerContainer = ({ Path, Args, HostConfig }: ContainerFacts): boolean =>
  [Path, ...(Args ?? [])].some((word) => becomesBroker.test(word)) && HostConfig.AutoRemove !== true;

/** A shell script must end with `exec`, or the broker does not get the engine's signal to stop. */
const becomesBroker = /(^|\bexec [^\n;&|]*?)\S*rabbitmq-server\s*$/;

/** Whether the broker has ended its boot. It may start a node tool only if `mayAskTool`. */
export type BootCheck = (mayAskTool: boolean) => Promise<boolean>;

/** A broker that is the main program of its container, so that the engine stops and starts it. */
export function containerBroker(container: Container, isUp: BootCheck): { service: BrokerService; launcher: Launcher } {
  const { cli, name, machine } = container;
  const startArgv = [...cli, 'start', name];
  const probe = async (): Promise<BrokerProbe> => {
    const { Id, State, RestartCount } = await inspectContainer(container);
    const runs = State.Status === 'running' || State.Status === 'paused';
    const bootLoop = State.Status === 'restarting' || (runs && RestartCount > 0 && !(await isUp(true)));
    return {
      service: bootLoop ? 'activating' : runs ? 'active' : 'inactive',
      runner: 'container',
      unit: containerText(container),
      processes: runs ? 1 : 0,
      registered: false,
      ...(bootLoop && { bootLoop }),
      ...(!runs && State.ExitCode === 137 && { killed: true }),
      instance: runs && !bootLoop ? `${Id}:${State.StartedAt}` : undefined,
      startedAt: runs ? Math.floor(Date.parse(State.StartedAt) / 1000) : undefined,
    };
  };
  // By default, the engine kills a broker that needs more than 10 s to stop.
  const service = { probe, startArgv, stopArgv: [...cli, 'stop', '-t', '600', name] };

  const direct = directLauncher(machine);
  const boots = new Map<string, () => Promise<JobState>>();
  const launcher: Launcher = {
    ...direct,
    begin: async (job, argv) => {
      if (argv === startArgv) boots.set(job, bootWatcher(container, isUp));
      await direct.begin(job, argv);
    },
    state: async (job) => {
      const now = await direct.state(job);
      return now.state === 'succeeded' ? ((await boots.get(job)?.()) ?? now) : now;
    },
    output: async (job) => ((await direct.state(job)).code === 0 ? '' : direct.output(job)),
  };
  return { service, launcher };
}

/** The engine's `start` returns at once, but the job of a start ends when the broker is up or has failed. */
function bootWatcher(container: Container, isUp: BootCheck): () => Promise<JobState> {
  let toolAskedAt = performance.now();
  let first: string | undefined;
  let end: JobState | undefined;
  return async () => {
    if (end !== undefined) return end;
    const { State } = await inspectContainer(container);
    first ??= State.StartedAt;
    // A tool that runs before the broker has written its cookie leaves one that the broker cannot read.
    const mayAskTool = performance.now() - toolAskedAt > 20_000;
    if (State.Status !== 'running' || State.StartedAt !== first) end = { state: 'failed', code: State.ExitCode || 1 };
    else if (await isUp(mayAskTool)) end = { state: 'succeeded', code: 0 };
    if (mayAskTool) toolAskedAt = performance.now();
    return end ?? { state: 'running' };
  };
}

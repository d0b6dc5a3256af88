import { CheckFailed, type CliError, NotPermitted, Unavailable } from '../errors.js';
import { hideSecrets } from '../hide-secrets.js';
import { type Container, containerText, engineOf } from './container.js';

/** A container as its engine or Kubernetes reports it. */
export interface ContainerState {
  /** `blocked` cannot start until a person acts. `failed` has ended with an error, and may be restarted again and again. */
  readonly phase: 'running' | 'starting' | 'blocked' | 'paused' | 'stopped' | 'failed' | 'missing';
  /** Text that follows the container's name: `has exited with code 1`. */
  readonly text: string;
  /** The kernel ended its last process for lack of memory. */
  readonly wasOutOfMemory?: boolean;
  /** The init container that keeps the pod from starting. */
  readonly init?: string;
  /** The pod belongs to a StatefulSet, which replaces it if it is deleted. */
  readonly isReplaced?: boolean;
  /** Lines of `NAME=value`, for masking. Values that a pod takes from a Secret are absent. */
  readonly environment?: readonly string[];
}

/** Throws NotPermitted, Unavailable (the engine does not answer), CheckFailed, and the errors of Host.run. */
export async function readContainerState(container: Container): Promise<ContainerState> {
  const { kind, inPod } = container;
  const found = await withoutCompose(container);
  if (found === undefined) return missing;
  const words = kind === 'pod' ? ['get', 'pod', found.name, '-o', 'json'] : ['container', 'inspect', found.name];
  const { code, stdout, stderr } = await container.machine.run([...found.engine, ...words], { deadline: 30_000 });
  if (code !== 0 && /\(NotFound\)|no such (container|object)/i.test(stderr)) return missing;
  if (code !== 0) throw engineError(container, 'state', stderr);
  try {
    return kind === 'pod' ? podState(JSON.parse(stdout), inPod) : engineState(JSON.parse(stdout)[0]);
  } catch (cause) {
    throw new CheckFailed(`the state of ${containerText(container)} has an unknown format`, { cause });
  }
}

const missing: ContainerState = { phase: 'missing', text: 'does not exist' };

/** Returns the engine's own container for a service of Compose, or undefined if the service has none. */
export async function withoutCompose(container: Container): Promise<Container | undefined> {
  const { kind, name, engine, machine } = container;
  if (kind !== 'service') return container;
  const { code, stdout, stderr } = await machine.run([...engine, 'ps', '-a', '-q', name], { deadline: 30_000 });
  if (code !== 0) throw engineError(container, 'state', stderr);
  const [id = ''] = stdout.trim().split('\n');
  return id === '' ? undefined : { kind: 'container', name: id, engine: engineOf(container), machine };
}

/** Explains a failed command of the engine. `subject` is `state` or `log`. */
export function engineError(container: Container, subject: string, output: string): CliError {
  const start = `the ${subject} of ${containerText(container)} cannot be read`;
  const right = missingRight(output);
  if (right !== undefined) return new NotPermitted(`${start}: ${right}`);
  return new Unavailable(`${start}: ${lastWords(output)}`);
}

/** Names the right that Kubernetes has refused, if it has. */
export function missingRight(output: string): string | undefined {
  const [, user, verb, resource] = /User "([^"]*)" cannot (\w+) resource "([^"]*)"/.exec(output) ?? [];
  return verb && `the Kubernetes user ${user} lacks the right "${verb}" on "${resource}"`;
}

/** An engine prints its reason last, after any notes. */
export const lastWords = (output: string): string =>
  hideSecrets(output.trim().split('\n').at(-1) ?? '').slice(0, 500) || 'no error message';

interface Inspected {
  readonly State: { Status: string; ExitCode?: number; OOMKilled?: boolean; Error?: string };
  readonly Config?: { Env?: readonly string[] };
}

/** Reads the answer of `container inspect` of Docker, Podman and nerdctl. */
export function engineState({ State, Config }: Inspected): ContainerState {
  const { Status: status, ExitCode: code = 0, OOMKilled: wasOutOfMemory = false, Error: error } = State;
  const state = (phase: ContainerState['phase'], text: string, more = {}): ContainerState => ({
    ...{ phase, text, environment: Config?.Env ?? [] },
    ...more,
  });
  if (status === 'running') return state('running', 'runs');
  if (status === 'paused') return state('paused', 'is paused');
  if (error) return state('blocked', `cannot start: ${lastWords(error)}`);
  if (status === 'created') return state('stopped', 'was created, but never started');
  const again = status === 'restarting' ? ', and its engine restarts it again and again' : '';
  // 137 and 143 stand for the signals that a stop sends.
  const isStopped = !wasOutOfMemory && again === '' && [0, 137, 143].includes(code);
  return state(isStopped ? 'stopped' : 'failed', `has ${ending(code, wasOutOfMemory)}${again}`, { wasOutOfMemory });
}

const ending = (code: number | undefined, wasOutOfMemory: boolean): string =>
  wasOutOfMemory ? 'been killed for lack of memory' : `exited with code ${code}${code === 137 ? killed : ''}`;

/** An engine does not always notice that the kernel killed a process. */
const killed = ' (killed, after a slow stop or for lack of memory)';

interface Explained {
  readonly reason?: string;
  readonly message?: string;
}

interface Status {
  readonly name: string;
  readonly restartCount?: number;
  readonly state?: { running?: object; waiting?: Explained; terminated?: Explained & { exitCode?: number } };
  readonly lastState?: Status['state'];
}

interface Pod {
  readonly metadata: {
    deletionTimestamp?: string;
    annotations?: Readonly<Record<string, string>>;
    ownerReferences?: readonly { kind: string }[];
  };
  readonly spec: { containers: readonly { name: string; env?: readonly { name: string; value?: string }[] }[] };
  readonly status: Explained & {
    phase?: string;
    conditions?: readonly (Explained & { type: string; status: string })[];
    containerStatuses?: readonly Status[];
    initContainerStatuses?: readonly Status[];
  };
}

/** Reads a pod's JSON. Without `inPod`, it takes the container that kubectl would enter. */
export function podState({ metadata, spec, status }: Pod, inPod?: string): ContainerState {
  const name = inPod ?? metadata.annotations?.['kubectl.kubernetes.io/default-container'] ?? spec.containers[0]?.name;
  const variables = spec.containers.find((one) => one.name === name)?.env ?? [];
  const environment = variables.flatMap((one) => (one.value === undefined ? [] : `${one.name}=${one.value}`));
  const own = status.containerStatuses?.find((one) => one.name === name);
  const ownState = own && statusState(own);
  const state = (): ContainerState => {
    if (ownState?.phase === 'running') return ownState;
    if (metadata.deletionTimestamp !== undefined) return { phase: 'starting', text: 'is terminating' };
    if (status.reason !== undefined) return { phase: 'blocked', text: `is ${status.phase}${reasonText(status)}` };
    const unplaced = status.conditions?.find((one) => one.type === 'PodScheduled' && one.status === 'False');
    if (unplaced !== undefined) return { phase: 'blocked', text: `is Pending${reasonText(unplaced)}` };
    for (const init of status.initContainerStatuses ?? []) {
      const { phase, text } = statusState(init);
      if (init.state?.terminated?.exitCode !== 0 && (phase === 'failed' || phase === 'blocked'))
        return { phase, init: init.name, text: `cannot start: its init container ${init.name} ${text}` };
    }
    return ownState ?? { phase: 'starting', text: `is ${status.phase}` };
  };
  const isReplaced = metadata.ownerReferences?.some(({ kind }) => kind === 'StatefulSet') === true;
  return { ...state(), environment, isReplaced };
}

function statusState({ state = {}, lastState, restartCount = 0 }: Status): ContainerState {
  const { running, waiting, terminated } = state;
  const end = terminated ?? lastState?.terminated;
  const wasOutOfMemory = end?.reason === 'OOMKilled';
  if (running !== undefined) return { phase: 'running', text: 'runs' };
  if (waiting !== undefined && waiting.reason !== 'CrashLoopBackOff') {
    const isOnItsWay = ['ContainerCreating', 'PodInitializing'].includes(waiting.reason ?? '');
    return { phase: isOnItsWay ? 'starting' : 'blocked', text: `waits to start${reasonText(waiting)}` };
  }
  if (end?.reason === 'StartError') return { phase: 'blocked', text: `cannot start${reasonText(end)}` };
  const loop = waiting === undefined ? '' : 'is in CrashLoopBackOff: it ';
  const restarts = restartCount === 0 ? '' : ` (restarts: ${restartCount})`;
  return { phase: 'failed', text: `${loop}has ${ending(end?.exitCode, wasOutOfMemory)}${restarts}`, wasOutOfMemory };
}

const reasonText = ({ reason, message }: Explained): string =>
  `${reason ? ` (${reason})` : ''}${message ? `: ${lastWords(message)}` : ''}`;

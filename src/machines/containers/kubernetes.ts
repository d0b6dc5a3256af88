import type { ContainerEngine, ContainerState } from '../../ssh/container.ts';
import { ending, lastWords } from './engine-output.ts';

export const kubernetes: ContainerEngine = {
  programs: /^(kubectl|oc)$/,
  valueOptions:
    /^(-[cnsv]|--(container|namespace|context|cluster|kubeconfig|server|user|as|as-group|\w+-timeout|pod-running-timeout))$/,
  noun: 'pod',
  scheduler: 'Kubernetes',
  forwardsPorts: true,
  keepsPreviousLog: true,
  rootAdvice: "The pod's securityContext sets that user.",
  parse: (before, name, options) => {
    // kubectl takes its options on either side of the verb.
    const inPod = options.findLast(([option]) => option === '-c' || option === '--container')?.[1];
    const global = options.filter(([option = '']) => !ownOptionsOfExec.test(option));
    const cli = [...before, ...global.flatMap((words) => (words[0]?.startsWith('--') ? [words.join('=')] : words))];
    return { cli, name: name.replace(/^(pods?|po)\//, ''), ...(inPod && { inPod }) };
  },
  execWords: ({ name, inPod }) => ['exec', ...(inPod === undefined ? [] : ['-c', inPod]), name, '--'],
  logArgv: ({ cli }, words) => [...cli, ...words],
  stateWords: (name) => ['get', 'pod', name, '-o', 'json'],
  stateOf: (json, { inPod }) => podState(JSON.parse(json), inPod),
  remedies: (name, { isReplaced }) => {
    const describe = ['describe', 'pod', name];
    const replace = 'A StatefulSet may not update a broken pod. If the old one stays, delete it';
    const correct = [
      ['Correct the cause. Kubernetes then starts it.'] as const,
      ...(isReplaced ? [[replace, ['delete', 'pod', name]] as const] : []),
    ];
    const stopped = [['Kubernetes starts the pod by itself. To see why it is still down', describe]] as const;
    return {
      starting: [['Wait for it. See its events', describe]],
      blocked: [['See its events', describe], ...correct],
      paused: stopped,
      stopped,
      failed: correct,
      missing: [
        ['Check its name in the exec prefix, and the replicas of its StatefulSet', ['get', 'pods,statefulsets']],
      ],
    };
  },
};

const ownOptionsOfExec = /^(-[itq]+|-c|--(container|stdin|tty|quiet|pod-running-timeout))$/;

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
function podState({ metadata, spec, status }: Pod, inPod?: string): ContainerState {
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

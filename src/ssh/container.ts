import type { Host } from './host.ts';

/** The container that an `exec` prefix enters. */
export interface Container {
  readonly engine: ContainerEngine;
  readonly name: string;
  /** The engine's command line up to its verb, with the options that hold for every verb: `kubectl -n shop`. */
  readonly cli: readonly string[];
  /** It is entered through Compose, which knows it by the name of its service. */
  readonly isService?: boolean;
  /** The container in a pod, if the prefix names one. */
  readonly inPod?: string;
  /** Where the engine's commands run. */
  readonly machine: Host;
}

/** What differs between the engines of `src/machines/containers/engines.ts`. "Words" follow the `cli` of a container. */
export interface ContainerEngine {
  /** Matches the names of its programs. */
  readonly programs: RegExp;
  /** Matches the options of `exec` that take a value. */
  readonly valueOptions: RegExp;
  /** What messages call its containers. */
  readonly noun: string;
  /** Set if a scheduler, such as Kubernetes, stops and starts its containers. Runs then never do. */
  readonly scheduler?: string;
  /** It has `port-forward`, as kubectl does. */
  readonly forwardsPorts?: true;
  /** It starts a new log with each restart, and `logs --previous` prints the one before. */
  readonly keepsPreviousLog?: true;
  /** How to run commands as root in its containers. */
  readonly rootAdvice: string;
  /** Reads an `exec` prefix: the words before the verb, and the name and the options, each with its value, after it. */
  parse(cli: readonly string[], name: string, options: readonly string[][]): Omit<Container, 'engine' | 'machine'>;
  execWords(container: Container): readonly string[];
  /** The command that prints the log to stdout, given the words of `logs`. */
  logArgv(container: Container, words: readonly string[]): readonly string[];
  /** The words that print the JSON for `stateOf`. */
  stateWords(name: string): readonly string[];
  stateOf(json: string, container: Container): ContainerState;
  /** What to do about a container that does not run. A failure's own advice precedes these steps. */
  remedies(name: string, state: Pick<ContainerState, 'isReplaced'>): Readonly<Record<DeadPhase, readonly Remedy[]>>;
}

/** A sentence, and the words of the engine's command that ends it. */
export type Remedy = readonly [lead: string, words?: readonly string[]];

export type DeadPhase = Exclude<ContainerState['phase'], 'running'>;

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

/** `pod mq-server-0` or `container mq1`, for messages. */
export const containerText = ({ engine, name }: Container): string => `${engine.noun} ${name}`;

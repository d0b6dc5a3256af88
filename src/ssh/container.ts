import type { Host } from './host.js';

/** The container that an `exec` prefix enters. */
export interface Container {
  /** `service` is entered through Compose, which knows it by the name of its service. */
  readonly kind: 'pod' | 'container' | 'service';
  readonly name: string;
  /** The engine's command line up to its verb, with the options that hold for every verb: `kubectl -n shop`. */
  readonly engine: readonly string[];
  /** The container in a pod, if the prefix names one. */
  readonly inPod?: string;
  /** Where the engine's commands run. */
  readonly machine: Host;
}

/** Reads an `exec` prefix of docker, podman, nerdctl, kubectl or oc. Returns undefined for any other program. */
export function containerOf(prefix: readonly string[], machine: Host): Container | undefined {
  const verb = prefix.indexOf('exec');
  const before = prefix.slice(0, Math.max(0, verb));
  const program = before.map((word) => engines.exec(word)?.[1]).find(Boolean);
  if (program === undefined) return undefined;
  const isPod = program === 'kubectl' || program === 'oc';
  const { names, options } = splitArguments(prefix.slice(verb + 1), isPod ? podValueOptions : valueOptions);
  const [name] = names;
  if (name === undefined) return undefined;
  if (!isPod) {
    const isService = program.endsWith('compose') || before.includes('compose');
    return { kind: isService ? 'service' : 'container', name, engine: before, machine };
  }
  // kubectl takes its options on either side of the verb.
  const inPod = options.findLast(([option]) => option === '-c' || option === '--container')?.[1];
  const global = options.filter(([option = '']) => !ownOptionsOfExec.test(option));
  const engine = [...before, ...global.flatMap((words) => (words[0]?.startsWith('--') ? [words.join('=')] : words))];
  return { kind: 'pod', name: name.replace(/^(pods?|po)\//, ''), engine, machine, ...(inPod && { inPod }) };
}

const engines = /(?:^|\/)(?:\w+\.)?((?:docker|podman)(?:-compose)?|nerdctl|kubectl|oc)$/;
const valueOptions = /^(-[euw]|--(env|env-file|user|workdir|detach-keys|index))$/;
const podValueOptions =
  /^(-[cnsv]|--(container|namespace|context|cluster|kubeconfig|server|user|as|as-group|\w+-timeout|pod-running-timeout))$/;
const ownOptionsOfExec = /^(-[itq]+|-c|--(container|stdin|tty|quiet|pod-running-timeout))$/;

/** Separates the options, each with its value if it has one, from the other words. */
function splitArguments(words: readonly string[], takesValue: RegExp) {
  const names: string[] = [];
  const options: string[][] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    if (!word.startsWith('-')) names.push(word);
    else if (takesValue.test(word)) options.push([word, ...rest.splice(0, 1)]);
    else options.push(/^([^=]+)=(.*)$/s.exec(word)?.slice(1) ?? [word]);
  }
  return { names, options };
}

/** `pod mq-server-0` or `container mq1`, for messages. */
export const containerText = ({ kind, name }: Container): string => `${kind === 'pod' ? 'pod' : 'container'} ${name}`;

/** The engine's command line without Compose: `docker` for `docker compose -f mq.yaml`. */
export function engineOf({ kind, engine }: Container): readonly string[] {
  if (kind !== 'service') return engine;
  const at = engine.findIndex((word) => /(^|(docker|podman)-)compose$/.test(word));
  return engine[at] === 'compose'
    ? engine.slice(0, at)
    : [...engine.slice(0, at), ...(/docker|podman/.exec(engine[at] ?? '') ?? [])];
}

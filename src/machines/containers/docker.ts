import type { Container, ContainerEngine, ContainerState } from '../../ssh/container.ts';
import { ending, lastWords } from './engine-output.ts';

/** Docker, and the engines with its command line. */
export const docker: ContainerEngine = {
  programs: /^((docker|podman)(-compose)?|nerdctl)$/,
  valueOptions: /^(-[euw]|--(env|env-file|user|workdir|detach-keys|index))$/,
  noun: 'container',
  rootAdvice: 'Add "-u", "root" after "exec" in the prefix of the config file.',
  parse: (cli, name) => ({ cli, name, isService: composeIndex(cli) >= 0 }),
  execWords: ({ name }) => ['exec', name],
  // The engine keeps the container's stdout and stderr apart.
  logArgv: ({ cli }, words) => ['sh', '-c', 'exec "$@" 2>&1', 'rabbitctl', ...cli, ...words],
  stateWords: (name) => ['container', 'inspect', name],
  stateOf: (json) => engineState(JSON.parse(json)[0]),
  remedies: (name) => {
    // start-node cannot start a container whose command does not name the broker.
    const correct = ['Correct the cause, then start it', ['start', name]] as const;
    const create = 'Check its name in the exec prefix, or create it again with its volume. List the containers';
    return {
      starting: [['Wait for it.']],
      blocked: [correct],
      paused: [['Find out who paused it, then let it continue', ['unpause', name]]],
      stopped: [['Start it', ['start', name]]],
      failed: [correct],
      missing: [[create, ['ps', '-a']]],
    };
  },
};

const composeIndex = (cli: readonly string[]): number =>
  cli.findIndex((word) => /(^|(docker|podman)-)compose$/.test(word));

/** The engine's command line without Compose: `docker` for `docker compose -f mq.yaml`. */
export function engineOf({ isService, cli }: Container): readonly string[] {
  if (!isService) return cli;
  const at = composeIndex(cli);
  return [...cli.slice(0, at), ...(/docker|podman/.exec(cli[at] ?? '') ?? [])];
}

interface Inspected {
  readonly State: { Status: string; ExitCode?: number; OOMKilled?: boolean; Error?: string };
  readonly Config?: { Env?: readonly string[] };
}

function engineState({ State, Config }: Inspected): ContainerState {
  const { Status: status, ExitCode: code = 0, OOMKilled: wasOutOfMemory = false, Error: error } = State;
  const state = (phase: ContainerState['phase'], text: string, more = {}): ContainerState => ({
    phase,
    text,
    environment: Config?.Env ?? [],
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

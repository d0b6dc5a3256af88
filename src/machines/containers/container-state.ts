import { CheckFailed, type CliError, NotPermitted, Unavailable } from '../../errors.ts';
import { type Container, type ContainerState, containerText } from '../../ssh/container.ts';
import { engineOf } from './docker.ts';
import { lastWords } from './engine-output.ts';

/** Throws NotPermitted, Unavailable (the engine does not answer), CheckFailed, and the errors of Host.run. */
export async function readContainerState(container: Container): Promise<ContainerState> {
  const { engine, machine } = container;
  const found = await withoutCompose(container);
  if (found === undefined) return missing;
  const { code, stdout, stderr } = await machine.run([...found.cli, ...engine.stateWords(found.name)], {
    deadline: 30_000,
  });
  if (code !== 0 && /\(NotFound\)|no such (container|object)/i.test(stderr)) return missing;
  if (code !== 0) throw engineError(container, 'state', stderr);
  try {
    return engine.stateOf(stdout, container);
  } catch (cause) {
    throw new CheckFailed(`the state of ${containerText(container)} has an unknown format`, { cause });
  }
}

const missing: ContainerState = { phase: 'missing', text: 'does not exist' };

/** Returns the engine's own container for a service of Compose, or undefined if the service has none. */
export async function withoutCompose(container: Container): Promise<Container | undefined> {
  const { isService, name, cli, engine, machine } = container;
  if (!isService) return container;
  const { code, stdout, stderr } = await machine.run([...cli, 'ps', '-a', '-q', name], { deadline: 30_000 });
  if (code !== 0) throw engineError(container, 'state', stderr);
  const [id = ''] = stdout.trim().split('\n');
  return id === '' ? undefined : { engine, name: id, cli: engineOf(container), machine };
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

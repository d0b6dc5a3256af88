import type { Node } from '../cluster/cluster.js';
import { hasCommand, lifeOf } from '../cluster/command-versions.js';
import { CliError } from '../errors.js';

/** Explains a node tool's exit code 64 if its version may lack the command. Otherwise returns undefined. */
export async function lackingCommand(name: string, node: Node): Promise<string | undefined> {
  const life = lifeOf(name);
  if (life === undefined) return undefined;
  const version = await versionOf(node);
  if (version === undefined) return `RabbitMQ has ${name} ${life}.`;
  return hasCommand(version, name) ? undefined : `${node.name} runs RabbitMQ ${version}; ${name} is available ${life}.`;
}

/** Returns undefined on failure: only HTTP gives the version cheaply, and the node tool ran without HTTP. */
async function versionOf(node: Node): Promise<string | undefined> {
  try {
    return (await node.version()).rabbitmq;
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

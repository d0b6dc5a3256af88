import type { Node } from '../cluster/cluster.js';
import { describeVersionRange, hasCommand } from '../cluster/command-versions.js';
import { CliError } from '../errors.js';

/** Explains a node tool's exit code 64 if its version may lack the command. Otherwise returns undefined. */
export async function explainMissingCommand(name: string, node: Node): Promise<string | undefined> {
  const versionRange = describeVersionRange(name);
  if (versionRange === undefined) return undefined;
  const version = await tryGetVersion(node);
  if (version === undefined) return `RabbitMQ has ${name} ${versionRange}.`;
  return hasCommand(version, name)
    ? undefined
    : `${node.name} runs RabbitMQ ${version}; ${name} is available ${versionRange}.`;
}

/** Returns undefined on failure: only HTTP gives the version cheaply, and the node tool ran without HTTP. */
async function tryGetVersion(node: Node): Promise<string | undefined> {
  try {
    return (await node.version()).rabbitmq;
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

// rabbitctl does not refuse old brokers, because many commands work there. It looks up the version only after a failure
// that an old version would explain.

import type { NodeVersion } from '../../cluster/cluster.ts';
import { CliError, MissingNodeTool, NotFound, UnexplainedRefusal } from '../../errors.ts';
import { isSupported, oldestSupported, unsupportedText } from '../../versions/capabilities.ts';

interface Versioned {
  version(): Promise<NodeVersion>;
}

/** Adds the oldest supported version to the error's hint if the broker is older and may lack what was asked. */
export async function withOldVersionHint(error: unknown, broker: Versioned): Promise<unknown> {
  if (!(error instanceof CliError) || !suggestsMissingFeature(error)) return error;
  const hint = await oldVersionHint(broker);
  return hint === undefined ? error : Object.assign(error, { hint: [hint, error.hint].filter(Boolean).join('\n') });
}

/** Explains a node tool's usage error if the tool is too old. `stderr` is the start of its message. */
export async function explainOldTool(stderr: string, node: Versioned): Promise<string | undefined> {
  // Only the tools before 3.7 print this. They do so for every command, because they lack --node.
  if (stderr.includes('could not recognise command'))
    return `This node tool is too old: rabbitctl supports RabbitMQ ${oldestSupported} and later.`;
  return /Command '.*' not found/.test(stderr) ? oldVersionHint(node) : undefined;
}

/** A missing route, kind of parameter or node tool. 3.6 answers 400 if the path of a missing route has an escape. */
function suggestsMissingFeature(error: CliError): boolean {
  if (error instanceof NotFound || ('status' in error && error.status === 405)) return true;
  if (causesOf(error).some((cause) => cause instanceof UnexplainedRefusal || cause instanceof MissingNodeTool))
    return true;
  return /component \S+ not found/.test(`${error.message}\n${error.hint}`);
}

const causesOf = (error: unknown): readonly unknown[] =>
  error instanceof Error ? [error, ...causesOf(error.cause)] : [];

async function oldVersionHint(broker: Versioned): Promise<string | undefined> {
  try {
    const { rabbitmq } = await broker.version();
    return isSupported(rabbitmq) ? undefined : unsupportedText(rabbitmq);
  } catch (error) {
    // The first failure is the one to report.
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

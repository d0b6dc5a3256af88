import type { Node } from '../../cluster/cluster.js';
import { defaultTimeouts } from '../../cluster/runs/state-name.js';
import { DataError, Unavailable } from '../../errors.js';
import { type Result, value } from '../../format/result.js';
import { runTrial } from './run-trial.js';

interface CheckConfigInput {
  readonly node: Node;
  readonly flags: { readonly timeout?: number | undefined };
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
}

/**
 * Tries the installed version with the configuration on disk. Throws DataError if it does not boot, and Unavailable
 * if the trial is inconclusive: a script must not take that for permission to restart.
 */
export async function checkConfig({ node, flags, signal, outputFormat }: CheckConfigInput): Promise<Result> {
  const seconds = Math.min(flags.timeout ?? defaultTimeouts.trial, longestSeconds);
  const { boots, findings } = await runTrial(node, { steps: [], seconds, signal });
  const messages = findings.map(({ message }) => message);
  // A broker may boot and then stop.
  const fails = findings.some(({ level }) => level === 'blocker');
  if (boots === true && !fails) {
    const [message = '', ...warnings] = messages;
    return value(outputFormat === 'text' ? messages.join('\n') : { node: node.name, boots, message, warnings });
  }
  const [problem, ...details] = messages.join('\n').split('\n');
  const facts = { node: node.name, ...(details.length > 0 && { hint: details.join('\n') }) };
  throw new (fails ? DataError : Unavailable)(`${node.name}: ${problem}`, facts);
}

/** Even with `--timeout infinity`, a trial ends. */
const longestSeconds = 86_400;

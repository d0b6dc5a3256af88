import type { ProcessIds } from './marks.ts';
import { script } from './script.ts';

const killScript = script('ssh/scripts/kill.sh');

export type KillSignal = 'TERM' | 'KILL';

/** The argv that ends a command and its process group, run on the same machine by the same user. */
export function killArgv({ leader, command }: ProcessIds, signal: KillSignal): string[] {
  return ['sh', '-c', killScript, 'rabbitctl-end', String(leader), signal, String(command)];
}

import { hideSecrets } from '../../text/hide-secrets.ts';

/** An engine prints its reason last, after any notes. */
export const lastWords = (output: string): string =>
  hideSecrets(output.trim().split('\n').at(-1) ?? '').slice(0, 500) || 'no error message';

export const ending = (code: number | undefined, wasOutOfMemory: boolean): string =>
  wasOutOfMemory ? 'been killed for lack of memory' : `exited with code ${code}${code === 137 ? killed : ''}`;

/** An engine does not always notice that the kernel killed a process. */
const killed = ' (killed, after a slow stop or for lack of memory)';

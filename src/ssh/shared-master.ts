import { execFile } from 'node:child_process';
import type { SshSettings } from './host.ts';
import { sshArguments } from './ssh-config.ts';

/** True if the ControlPath of the user's ssh_config leads to a master that is logged in. It opens no connection. */
export function hasOpenMaster(settings: SshSettings, signal: AbortSignal): Promise<boolean> {
  // The master may have taken another route, to another machine of that name.
  if (settings.jump !== undefined) return Promise.resolve(false);
  const argv = [...sshArguments(settings), '-O', 'check', '--', settings.host];
  return new Promise((resolve) => {
    execFile('ssh', argv, { signal, timeout: 5000 }, (error, _stdout, stderr) =>
      resolve(error === null && stderr.includes('Master running')),
    );
  });
}

import { type CliError, NotPermitted, Unavailable } from '../errors.js';
import { nameTheKey } from './connect-failures.js';
import { mayHaveRun } from './session.js';

/** Exit code of the system's ssh when ssh itself fails, not the command. */
export const sshFailed = 255;

/** Turns the stderr of a failed ssh login into an error. `canPrompt` is true if ssh could prompt for a passphrase. */
export function explainOpenSsh(host: string, stderr: string, asks: boolean): CliError {
  const said = stderr.trim();
  const facts = { hint: `${said}\nTry: ssh -v ${host}` };
  if (/IDENTIFICATION HAS CHANGED|Host key for .* has changed/i.test(said))
    return new NotPermitted(`THE HOST KEY OF ${host} HAS CHANGED: nothing was sent`, facts);
  if (/REVOKED|revoked by file/.test(said))
    return new NotPermitted(`the host key of ${host} is revoked: nothing was sent`, facts);
  if (/Host key verification failed|host key is known for/i.test(said)) {
    return new NotPermitted(`the host key of ${host} is not known`, {
      hint: `${said}\nAccept it with --accept-new-host-keys, or once with: ssh ${host}`,
    });
  }
  const refused = /Permission denied(?: \(([^)]*)\))?/.exec(said);
  if (refused)
    return new NotPermitted(`${host} refused the login`, {
      hint: `${said}\nThe server accepts: ${refused[1] ?? '(not reported)'}${asks ? '' : nobodyAsked}`,
    });
  if (/Too many authentication failures/i.test(said))
    return new NotPermitted(`${host}: too many keys were tried`, { hint: `${said}\n${nameTheKey}` });
  if (/Could not resolve hostname/i.test(said)) return new Unavailable(`cannot resolve ${host}`, facts);
  if (/Connection refused/i.test(said)) return new Unavailable(`${host} refuses connections`, facts);
  if (/timed out/i.test(said)) return new Unavailable(`${host} does not answer`, facts);
  return new Unavailable(`no SSH connection to ${host}`, facts);
}

/** Returns the error for a connection lost during a command. */
export function lineWasCut(host: string, stderr: string): Unavailable {
  return new Unavailable(`the connection to ${host} was lost`, {
    reached: true,
    hint: `${stderr.trim()}\n${mayHaveRun}`.trim(),
  });
}

const nobodyAsked = '\nThere is no terminal to ask for a passphrase: add encrypted keys to the agent (ssh-add).';

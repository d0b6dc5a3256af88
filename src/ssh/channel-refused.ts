import { NotPermitted, Unavailable } from '../errors.js';

/** The server refused to open a channel. */
export class ChannelRefused extends Error {
  constructor(
    message: string,
    /** RFC 4254: 1 forbidden, 2 connect failed, 3 unknown type, 4 no resources. */
    readonly reason: number,
  ) {
    super(message);
  }
}

/** The error for a host that opens no session at all. */
export function sessionRefused(name: string, cause: ChannelRefused): NotPermitted {
  return new NotPermitted(`${name} accepts the login but refuses to run commands: ${cause.message}`, {
    hint: 'Check MaxSessions and ForceCommand in sshd_config on the host, and the key options in authorized_keys.',
    cause,
  });
}

/** Returns the error for a tunnel that the host did not open. */
export function tunnelRefused(name: string, target: string, cause: ChannelRefused): NotPermitted | Unavailable {
  if (cause.reason === 1) {
    return new NotPermitted(`${name} does not allow tunnels: ${cause.message}`, {
      hint: 'Check AllowTcpForwarding and PermitOpen in sshd_config on the host.',
      cause,
    });
  }
  return new Unavailable(`${name} cannot reach ${target}: ${cause.message}`, {
    hint: 'Check that the service is running and listening on that address.',
    cause,
  });
}

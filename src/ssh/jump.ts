import { ChannelRefused, connectTimedOut, explainConnectError, loginAborted } from './connect-failures.ts';
import { type Connection, logIn } from './connection.ts';
import type { SshSettings } from './host.ts';
import { PausableDeadline, untilAborted } from './limits.ts';
import { jumpHostOf, openProxyCommand, openTcp, type Route } from './route.ts';
import type { ResolvedHost } from './ssh-config.ts';

/**
 * Connects and logs in through any jump hosts, verifying each like any other host.
 * @throws Interrupted if `signal` aborts, and the errors of `logIn`
 */
export async function connectHost(
  settings: SshSettings,
  host: ResolvedHost,
  signal: AbortSignal,
  hops = 0,
): Promise<Connection> {
  const jump = await jumpHostOf(settings, host, signal, hops);
  if (jump === undefined) {
    const route = host.proxyCommand ? openProxyCommand(host, host.proxyCommand) : await openTcp(host, signal);
    return logIn(settings, host, route, signal);
  }
  const jumpConnection = await connectHost(jump.settings, jump.host, signal, hops + 1);
  try {
    const connection = await logIn(
      settings,
      host,
      await routeThrough(jumpConnection, jump.host.alias, host, signal),
      signal,
    );
    connection.gone.then(() => jumpConnection.close());
    return connection;
  } catch (error) {
    await jumpConnection.close();
    throw error;
  }
}

async function routeThrough(
  jumpConnection: Connection,
  name: string,
  host: ResolvedHost,
  signal: AbortSignal,
): Promise<Route> {
  const opening = jumpConnection.forward(host.hostname, host.port);
  try {
    // The jump host's sshd would keep trying for minutes.
    const deadline = new PausableDeadline(host.connectDeadline, () => connectTimedOut(host));
    const socket = await untilAborted(deadline.race(opening), signal, () => loginAborted(host));
    return { socket, address: undefined, reason: async () => undefined };
  } catch (error) {
    if (!(error instanceof ChannelRefused)) throw error;
    const cause = new Error(`the jump host ${name} cannot reach it: ${error.message}`);
    throw explainConnectError(cause, host);
  }
}

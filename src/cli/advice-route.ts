import type { Route } from '../advice.js';
import { isLoopback } from '../config/node-name.js';
import type { Settings } from '../config/settings.js';
import { splitUrl } from '../config/url.js';
import { UsageError } from '../errors.js';
import type { GlobalFlags } from './global-flags.js';

/**
 * What of a command line led to its cluster, for the lines that messages advise. Left out: passwords (a terminal asks for them),
 * and what the environment says, which is the same for the next line.
 */
export function adviceRoute(flags: GlobalFlags, settings: Settings): Route {
  const address = flags.url === undefined ? undefined : splitUrl(flags.url, (why) => new UsageError(why));
  const username = flags.username ?? address?.username;
  const user = settings.nodes[0].api.username;
  return {
    userFrom: user.value === undefined ? undefined : user.origin,
    cluster: [
      ...typed({ '--config': flags.config, '-C': flags.cluster, '--ca': flags.ca }),
      ...(flags.tunnel === true ? ['--tunnel'] : []),
      ...(flags.longnames === true ? ['-l'] : []),
    ],
    login: typed({
      ...{ '--username': username, '--password-file': flags['password-file'], '--token-file': flags['token-file'] },
      ...{ '--cert': flags.cert, '--key': flags.key },
    }),
    node: typed({ '-n': flags.node, '--url': address?.url, '--ssh': flags.ssh, '--server-name': flags['server-name'] }),
    // `-n rabbit@mq1` finds the entry that lists mq1. Another member need not be listed there.
    otherNode: typed({
      '-C': flags.node !== undefined && flags.cluster === undefined ? settings.entry : undefined,
      '--url': address && urlOfOthers(address.url),
    }),
  };
}

const typed = (options: Readonly<Record<string, string | undefined>>): readonly string[] =>
  Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [name, value]));

/** Other nodes are at their own host, on the same port; those of this machine at the same address. */
function urlOfOthers(url: string): string {
  const { hostname } = new URL(url.replace('{host}', 'localhost'));
  return isLoopback(hostname) ? url : url.replace(hostname, '{host}');
}

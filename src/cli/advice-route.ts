import type { AdviceRoute } from '../advice.js';
import { isLoopback } from '../config/node-name.js';
import type { Settings } from '../config/settings.js';
import { splitUrl } from '../config/url.js';
import { UsageError } from '../errors.js';
import type { GlobalFlags } from './global-flags.js';

/**
 * Extracts the options that selected the cluster, for suggested commands. Omits passwords (a terminal prompts for them)
 * and environment settings (the next command inherits them).
 */
export function adviceRoute(flags: GlobalFlags, settings: Settings): AdviceRoute {
  const address = flags.url === undefined ? undefined : splitUrl(flags.url, (why) => new UsageError(why));
  const username = flags.username ?? address?.username;
  const user = settings.nodes[0].api.username;
  return {
    userFrom: user.value === undefined ? undefined : user.origin,
    cluster: [
      ...toArgv({ '--config': flags.config, '-C': flags.cluster, '--ca': flags.ca }),
      ...(flags.tunnel === true ? ['--tunnel'] : []),
      ...(flags.longnames === true ? ['-l'] : []),
    ],
    login: toArgv({
      ...{ '--username': username, '--password-file': flags['password-file'], '--token-file': flags['token-file'] },
      ...{ '--cert': flags.cert, '--key': flags.key },
    }),
    node: toArgv({
      '-n': flags.node,
      '--url': address?.url,
      '--ssh': flags.ssh,
      '--server-name': flags['server-name'],
    }),
    // `-n rabbit@mq1` finds the entry that lists mq1. Another member need not be listed there.
    otherNode: toArgv({
      '-C': flags.node !== undefined && flags.cluster === undefined ? settings.entry : undefined,
      '--url': address && urlForOtherNodes(address.url),
    }),
  };
}

const toArgv = (options: Readonly<Record<string, string | undefined>>): readonly string[] =>
  Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [name, value]));

/** Returns the URL for other nodes: their own host with the same port. A loopback URL stays unchanged. */
function urlForOtherNodes(url: string): string {
  const { hostname } = new URL(url.replace('{host}', 'localhost'));
  return isLoopback(hostname) ? url : url.replace(hostname, '{host}');
}

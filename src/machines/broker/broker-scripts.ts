import type { ExecOptions, Host, Output } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { quoteWord } from '../../text/quote.ts';

/** Root's start records of brokers that are not services. Only root can read them: an environment may hold secrets. */
export const recordDirectory = '/var/lib/rabbitctl/brokers';

/** The shell functions `find_broker`, `locate_broker` and `locate_own_broker`. Set `node` before this text. */
export const locateBroker = script('machines/broker/scripts/locate-broker.sh');

/** The shell function `locate_data`. */
export const locateData = script('machines/broker/scripts/locate-data.sh');

export const probeScript = script('machines/broker/scripts/probe-broker.sh');

/** The start of a script for `runAsOwner`. It sets the variables that locate-broker.sh lists. */
export const withBrokerPaths = (node: string): string => `node=${quoteWord(node)}${locateBroker}locate_own_broker\n`;

/** The shell function `become_keeper`. */
export const becomeKeeper = script('machines/broker/scripts/become-keeper.sh');

/**
 * Runs a program as the user who owns the directories of a broker: rabbitmq for a package. Use it for all writes there,
 * because root would follow symlinks planted by that user. Throws the errors of `runAsOwner`.
 */
export const runAsKeeper = (
  { host, name }: { readonly host: Host; readonly name: string },
  argv: readonly string[],
  options: ExecOptions,
): Promise<Output> =>
  runAsOwner(host, ['sh', '-c', `${withBrokerPaths(name)}${asKeeperScript}`, 'rabbitctl', ...argv], options);

export const asKeeperScript = `${becomeKeeper}become_keeper "$@"`;

/** Wraps part of a script to run like `runAsKeeper`. The part gets the same arguments and returns an exit code. */
export const wrapAsKeeper = (part: string): string =>
  `(${becomeKeeper}become_keeper sh -c ${quoteWord(part)} rabbitctl "$@")`;

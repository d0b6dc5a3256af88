// A federation link has no user, so only the connection limit keeps it out. Removing its policy or upstream would
// delete its queue in the upstream, where its messages wait.

import { setConnectionLimit } from '../../api/limits.ts';
import { deadLetterRoute } from '../../queues/rules/policy.ts';
import { federatedExchanges, hasFederationKey, reachedQueues } from '../../queues/rules/routes.ts';
import { connectionsIn, disconnect } from '../vhosts/connections.ts';
import type { MigrationRun } from './migration-run.ts';

/** Returns the names of the queues that federation links can fill, also with dead letters. */
export async function fedByLinks(run: MigrationRun): Promise<ReadonlySet<string>> {
  const { queues } = run.record;
  const routes = await run.routes();
  const fed = new Set([
    ...federatedExchanges(routes).flatMap((exchange) => reachedQueues(routes, { exchange })),
    ...queues.filter(({ before }) => hasFederationKey(before.definition)).map(({ name }) => name),
  ]);
  const deadLetters = new Map(
    queues.map(({ name, oldArguments, before }) => [name, deadLetterRoute(oldArguments, before.definition)]),
  );
  for (const name of fed) for (const target of reachedQueues(routes, deadLetters.get(name) ?? {})) fed.add(target);
  return fed;
}

/**
 * Lets the shovels that `start` creates connect, then sets the connection limit to 0 and closes all older connections.
 * A link that connects at the same moment stays in. It refills its queue, and the next call closes it.
 */
export async function admitOnly(run: MigrationRun, shovels: number, start: () => Promise<void>): Promise<void> {
  const { vhost } = run.record;
  const connections = async () => (await connectionsIn(run, vhost, [])).map(({ name }) => name);
  await setConnectionLimit(run.api, vhost, undefined);
  const older = new Set(await connections());
  await start();
  await run.wait(async () => {
    const added = (await connections()).filter((name) => !older.has(name));
    // Each shovel has one connection for its source and one for its target.
    return added.length >= 2 * shovels || 'the shovels have not connected yet';
  });
  await setConnectionLimit(run.api, vhost, 0);
  await disconnect(run, vhost, ({ name }) => older.has(name));
}

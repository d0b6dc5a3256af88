import { AlreadyExists, type DataError, NothingToRemove } from '../../errors.ts';
import { type Flag, flag, rabbitctlOnly } from './input.ts';

// Each pattern matches the start of a refusal of the server, or of the node tools in every version, whose words rabbitctl
// repeats over HTTP. A refusal in rabbitctl's own words has a class instead.

const absent = {
  vhost: /^Virtual host '.*' does not exist|^\W*(error\W+)?no_such_vhost\b/s,
  user: /^User .* does not exist|^\W*(error\W+)?no_such_user\b/s,
  queue:
    /^(Queue not found|No such queue was found|queue '.*' was not found|Object \(.*\) was not found)|^\W*(error\W+)?not_found\b/s,
  parameter: /^Parameter does not exist/,
  shovel: /^Shovel with the given name was not found/,
  lease: /^Could not find an AMQP 1\.0 sole connection lease/,
  superStream: /^\W*(error\W+)?stream_not_found\b/,
  node: /^\W*((error|failed_to_remove_node\W+[^\s,]+)\W+)*(not_a_cluster_node\b|The node selected is not in the cluster)/,
} as const;

const present = {
  user: /^User .* already exists|^\W*(error\W+)?user_already_exists\b/s,
  declared: /^(inequivalent arg |cannot obtain exclusive access )/,
  member: /^\W*(error\W+)?already_(a_)?member\b/,
  superStream: /^(\W*reference_already_exists\W+(c")?)?there is already an exchange named /,
} as const;

/** A switch that turns some refusals into success. */
export type ExistenceFlag = Flag & {
  readonly accepts?: readonly RegExp[];
  readonly acceptsError?: typeof DataError;
};

/** --if-exists for a command that deletes. An object is also absent if its virtual host is. */
export const ifExists = (object?: keyof typeof absent) => ({
  'if-exists': {
    ...rabbitctlOnly(flag('succeed if there is nothing to remove')),
    accepts: [...(object === undefined ? [] : [absent[object]]), absent.vhost],
    acceptsError: NothingToRemove,
  },
});

/** --if-not-exists for a command that creates. Without `object`, the server accepts an existing one anyway. */
export const ifNotExists = (object?: keyof typeof present) => ({
  'if-not-exists': {
    ...rabbitctlOnly(flag('succeed and change nothing if it already exists')),
    ...(object !== undefined && { accepts: [present[object]], acceptsError: AlreadyExists }),
  },
});

/** For a command that has side effects: see `src/cli/running/loss-gate.ts`. */
export const allowMessageLoss = {
  'allow-message-loss': rabbitctlOnly(flag('go on even if messages or definitions are lost as a side effect')),
};

/** For a command that stops a node or moves leaders. The second flag leaves the guard for backlogs on. */
export const allowLeaderLosses = {
  ...allowMessageLoss,
  'allow-dead-letter-loss': rabbitctlOnly(flag('go on even if dead letters that are on their way may be dropped')),
};

export type AllVhostsFlag = Flag & { readonly banner?: string; readonly objects?: string };

/** For a list of one virtual host's `objects`. */
export const allVhosts = (objects: string) => ({
  'all-vhosts': {
    ...rabbitctlOnly(flag('list every virtual host, with a column vhost')),
    objects,
    banner: `Listing ${objects} for all vhosts ...`,
  },
});

// The link of a federated exchange names its upstream queue `federation: EXCHANGE -> CLUSTER[:VHOST][:EXCHANGE]`. The
// broker deletes and declares it as the link stops and starts, and without a cluster name each node writes its own.

const linkQueue = /^([^\0]*\0federation: .*? -> )[^:]*/;

/** True for the upstream queue of a federated exchange. `identity` is `VHOST\0NAME`. */
export const isLinkQueue = (identity: string): boolean => linkQueue.test(identity);

/** Returns the identity without the part that changes when the link moves. Other queues keep theirs. */
export const lastingIdentity = (identity: string): string => identity.replace(linkQueue, '$1');

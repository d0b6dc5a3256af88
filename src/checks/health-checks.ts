/** What a check finds is at most of this level. With a threshold, the value decides. */
type Weight = 'critical' | 'warning' | 'by threshold' | 'a note, or by threshold' | 'a note';

/** The checks of `health`, for docs/reference/health-checks.md. Import only the type, so that no command loads the sentences. */
export const healthChecks = {
  reach: [
    'critical',
    'A node does not answer although the others see it running: it hangs, has no file descriptors left, has suspended its listeners, or is behind a firewall.',
  ],
  members: [
    'critical',
    'A node disagrees with the majority about the members, a node that was given up runs, or a node in the config file is not a member.',
  ],
  running: ['critical', 'A node is down, or has not finished booting.'],
  partitions: ['critical', 'Two nodes run and one does not see the other, or a partition was never healed.'],
  maintenance: ['warning', 'A node is drained.'],
  'lock-out': [
    'critical',
    'A dead or paused run keeps clients from connecting or publishing, or a virtual host has max-connections 0; this check needs the tag policymaker.',
  ],
  alarms: ['critical', 'A node has a memory or disk alarm, or no file descriptors left.'],
  memory: ['by threshold', 'A node is close to its memory alarm.'],
  'memory-limit': [
    'warning',
    "A node's memory alarm is at or above the limit of its container or control group, so the kernel would kill it first; this check needs SSH.",
  ],
  disk: ['by threshold', 'A node is close to its disk alarm.'],
  'file-descriptors': ['by threshold', 'A node is close to its limit of file descriptors.'],
  listeners: [
    'critical',
    'A node does not listen on a port or Unix socket that its configuration opens; this check needs the tag administrator.',
  ],
  vhosts: ['critical', 'A virtual host is down on a node.'],
  leaders: ['critical', 'A queue or stream is down, has lost its majority, or has no elected leader.'],
  quorum: [
    'critical',
    'A queue, a stream or a part of RabbitMQ itself would lose its majority without a node, or has a dead replica; only a lost majority is critical.',
  ],
  mirrors: [
    'warning',
    'A mirrored queue has mirrors that are not synchronised, or has none although its policy asks for one.',
  ],
  leases: [
    'warning',
    'A quorum queue with expires holds or delays messages, and no consumer or basic.get keeps it alive.',
  ],
  'metadata-store': [
    'critical',
    "A node's metadata store is missing or empty, a member has another cluster id, or Khepri has lost its majority.",
  ],
  inventory: [
    'warning',
    'A queue, a replica or a member of a Raft group is declared and does not run, or runs and is not declared; this check needs the node tool.',
  ],
  'queue-length': [
    'by threshold',
    'A queue has many messages; a stream keeps its messages by design, and does not count.',
  ],
  unacknowledged: ['by threshold', 'A queue has many unacknowledged messages.'],
  unroutable: ['a note, or by threshold', 'Messages that clients of AMQP 0-9-1 or STOMP publish reach no queue.'],
  dropped: [
    'a note, or by threshold',
    'A queue loses messages, as to a length limit, a TTL, a purge or rejecting consumers, and no dead letter queue gets them; a loss below about 8 s of its traffic is not seen.',
  ],
  unconsumed: [
    'a note, or by threshold',
    'A queue grows and has no consumer, unless it is a stream, a client polls it, or it has both a TTL and a dead letter exchange.',
  ],
  unaccounted: [
    'warning',
    'A queue has delivered nothing for a minute although messages wait and a consumer is free, or has held messages for 30 s that are neither ready nor with a consumer, such as dead letters that reach no queue.',
  ],
  full: [
    'warning',
    'A queue with reject-publish or reject-publish-dlx is at its length limit now, which is only a note while nobody publishes to it.',
  ],
  stalled: [
    'a note, or by threshold',
    'The consumers of a queue have held messages for a minute and acknowledged none, as also happens with long jobs; one hung consumer beside working ones is not seen.',
  ],
  requeued: [
    'a note, or by threshold',
    'At least 80 % of the deliveries of a queue are redeliveries of the same messages.',
  ],
  hoarded: [
    'a note, or by threshold',
    'One consumer holds 90 % of the messages of a queue while the others have none.',
  ],
  shovels: [
    'warning',
    'A shovel has terminated, is still starting, or is defined and runs nowhere; this check needs rabbitmq_shovel_management.',
  ],
  federation: [
    'warning',
    'A federation link does not run, or a policy asks for a link that no node reports; this check needs rabbitmq_federation_management.',
  ],
  'connection-churn': ['by threshold', 'A node gets many new connections per second.'],
  'channel-churn': ['by threshold', 'A node gets many new channels per second.'],
  'channel-limit': [
    'a note, or by threshold',
    'A connection has 90 % or more of its channel_max channels, and at least ten; the limits of users and nodes are not compared.',
  ],
  'feature-flags': ['warning', 'A stable feature flag is off, although all nodes run one version.'],
  'deprecated-features': [
    'warning',
    'The broker reports a deprecated feature as used, or a queue or policy uses one; the use of some features cannot be detected.',
  ],
  certificates: [
    'by threshold',
    'A certificate of a TLS listener expires soon or is not valid now, or the listener breaks the handshake; names and trust are not judged.',
  ],
  versions: ['warning', 'The nodes run different versions of RabbitMQ or of Erlang.'],
  clock: ['by threshold', "A node's clock differs from the other nodes' clocks; this check needs SSH, but not root."],
  queues: ['critical', 'A queue of --queues does not exist.'],
  consumers: ['critical', 'A queue of --queues has fewer consumers than --min-consumers.'],
  probe: ['critical', 'With --probe, a test message does not pass through a node.'],
  access: ['warning', 'The user has no permissions in a virtual host, so the other checks cannot see its queues.'],
} satisfies Readonly<Record<string, readonly [Weight, string]>>;

/** The remarks that belong to no check. `--skip` takes their names too. */
export const healthNotes = {
  policies: [
    'a note',
    'Two policies share the highest priority for a queue or exchange, or a policy applies to nothing.',
  ],
  unreplicated: [
    'a note',
    'A virtual host that was converted to quorum queues has new durable classic queues without a mirror.',
  ],
  refused: [
    'a note',
    'The logs show that the broker has refused a client five times in the last minute; this check needs SSH.',
  ],
} satisfies Readonly<Record<string, readonly [Weight, string]>>;

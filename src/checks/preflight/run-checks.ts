/**
 * The checks of the operations, by the heading under which docs/reference/checks.md lists them. A name may mean
 * something else under another heading. Import only the type, so that no command loads the sentences.
 */
export const runChecks = {
  'Every operation': {
    lock: 'Blocks if another run holds the lock, and warns if an unfinished upgrade from this machine has left packages on hold.',
    programs: 'Blocks if this machine cannot start a local hook or command.',
    'private-folder': 'Warns on Windows if a backup or the journals are outside your profile.',
    record: 'Blocks if the plan or the record of the run is too large for the global parameter that must store it.',
    baseline: 'Blocks if the state of the cluster cannot be read, which the run compares at its end.',
    verify:
      'Warns at the end of a run about far fewer messages, nodes without any leader, empty mirrors, and replicas, shovels or links that do not run.',
    applications: 'Warns during a run about clients that the nodes refuse, and about messages that no longer flow.',
  },
  'Runs that stop or drain a node': {
    reach:
      "Blocks if a node's HTTP API, SSH or root access is unavailable, or if rabbitctl cannot find, stop and start its broker.",
    membership: 'Blocks if the nodes disagree about the members, or if a node is down, drained or partitioned.',
    shape: 'Warns about a cluster of one or two nodes, and about an even number of nodes.',
    versions:
      'Blocks if the nodes run a mix of versions that the upgrade does not explain, or if a restart would start another installed version over an unsupported upgrade path.',
    alarms: 'Blocks if a node has a memory or disk alarm, except that drain-node only warns.',
    vhosts: 'Blocks if a virtual host is down on a node.',
    leaders: 'Blocks if a queue or stream has no leader, or has lost its majority.',
    quorum:
      'Blocks if a queue, a stream or a part of RabbitMQ itself would lose its majority without a node, because it has too few replicas or because replicas are down or behind.',
    unreplicated:
      'Warns about classic queues without a mirror, which are unavailable while their node is down, and lost if they are not durable.',
    consumers: 'Warns about the consumers that RabbitMQ cancels when the node of their queue stops.',
    mirrors:
      'Blocks if a mirrored queue has no synchronised mirror on another node, unless --sync-mirrors lets the run synchronise it.',
    'mirror-sync': 'Warns about mirrored queues whose mirrors stay empty after a restart.',
    'initial-sync': 'Blocks while new replicas of quorum queues are still synchronising.',
    'metadata-store':
      "Blocks if a node's metadata store has no data, if Khepri lacks its leader or a member, or if its members have different cluster ids.",
    'metadata-files': 'Blocks if a node writes its metadata to deleted files, so that a stop would lose the metadata.',
    federation: 'Blocks if the link of a federated exchange would lose its upstream queue, and the messages in it.',
    backlog: 'Blocks if a drain or stop would delete waiting messages.',
    'dead-letters':
      'Blocks if dead letters flow that a drain or stop can drop, and warns about the other queues that can lose dead letters.',
    'temporary-queues':
      'Warns about exclusive and auto-delete queues, which end when their clients are disconnected, so that RabbitMQ drops their messages until the clients are back.',
    confirms:
      'Warns about clients that publish steadily without confirms or transactions, whose messages a stopping node can drop unnoticed.',
    'boot-definitions':
      'Blocks if the definitions that nodes import at boot would stop a node, or change a default queue type.',
    'boot-refusals':
      "Blocks if the cluster's data would keep a node from booting, as transient queues do if the node denies them.",
    'plugins-and-listeners':
      'Blocks if a running node does not list its plugins and listeners, which the run compares after its boot.',
    'node-cleanup': 'Blocks if peer discovery removes nodes that are down.',
    needrestart: 'Warns where needrestart restarts the broker by itself after an update of a library.',
    'partition-handling':
      'Blocks if the stop of one node would make another pause, as pause_minority does in a cluster of two.',
    capacity:
      'Blocks if the other nodes would need more than all their memory or file descriptors without one node, and warns from 80 %.',
    maintenance:
      'Blocks drain-node if the node is the only one, or if its version or feature flags offer no maintenance mode.',
    'stop-hook': 'Warns that a drained pod cannot pass its stop hook.',
  },
  Upgrades: {
    path: 'Blocks a downgrade, an upgrade path that RabbitMQ does not support and a series that rabbitctl does not know, and warns about changes of behaviour.',
    erlang: 'Blocks if the target does not support the Erlang that the run installs, or that the next start would use.',
    packages:
      "Blocks if a node cannot install the version, if nodes would get different packages, or if other brokers on a node's machine use the same packages.",
    compose:
      'Blocks if a new container would not get the new image, or would lose its host name, its volume or its variables.',
    flags: 'Blocks if a stable feature flag is off, or one that the target requires.',
    khepri:
      'Blocks if enabling khepri_db would leave a member on another version, prevent later upgrades, or delete delayed or retained messages.',
    'deprecated-features':
      "Blocks if the target denies a feature that is in use, or that a node has logged today or in the two days before, unless every node's settings permit it.",
    'ram-nodes': 'Blocks if the cluster has RAM nodes and the target does not support them.',
    config:
      'Blocks if a setting or plugin is known to stop the target version, and warns about those that behave differently in it.',
    clients:
      'Blocks if the target refuses clients that are connected now, and warns about those that it treats differently.',
    'consumer-timeouts':
      'Warns if the logs show consumer timeouts that the target answers with a cancel, after which many clients do not subscribe again.',
    declarations:
      'Blocks if the target refuses to declare an existing object again, and warns about objects that it treats differently.',
    'delivery-limit':
      'Blocks an upgrade to 4.x if the run cannot keep the unlimited retries of quorum queues, which would get a delivery limit of 20.',
    'message-size': "Blocks an upgrade to 4.x if the run cannot keep a node's maximum message size.",
    trial:
      "Blocks if the trial boot fails with a node's configuration, lacks an enabled plugin or refuses definitions, and warns if a machine cannot run it.",
    disk: "Blocks if a disk has no room for the packages, a cold backup or the copy of a node's data that a rollback needs, or if that copy cannot be kept beside the data directory.",
    'drain-queues': 'Blocks --drain-queues if a queue has messages and no consumer, or does not report its counts.',
  },
  'check-upgrade, besides the checks of upgrades that work over HTTP': {
    nodes: 'Blocks if a node is down, and warns about mixed versions.',
    mirroring: 'Blocks an upgrade to 4.x if policies have ha-mode, and names the queues to convert.',
    plugins: 'Blocks if the target cannot run an enabled plugin, and warns about plugins that change.',
    amqp_address_v1: 'Blocks if the target denies the old addresses that all AMQP 1.0 clients of RabbitMQ 3 use.',
    global_qos: 'Warns about channels with a global prefetch, if the target denies it and the server reports it.',
    amqp_filter_set_bug: 'Says that the target denies this feature of AMQP 1.0, whose use only the logs show.',
    'absent-clients': 'Says that clients that are not connected now, such as nightly jobs, were not checked.',
    'later-flags': 'Says that the feature flags of later hops were not checked, so repeat the check after each hop.',
    'retained-messages': "Says that MQTT's retained messages, which enabling khepri_db can delete, were not checked.",
    machines: 'Says that Erlang, packages and disk space were not checked.',
  },
  'Patches, reboots and settings': {
    machine: 'Blocks if systemd does not run the broker, or if the login has no root.',
    reboot: 'Blocks if a reboot would take down more than one node.',
    settings:
      'Blocks if the broker would not read the file of --put, and warns if another file overrides its settings.',
    'load-definitions': 'Warns that a start imports the definitions again.',
  },
  'Nodes that join': {
    newcomer:
      'Blocks if SSH or root access to the joining node fails, if the node is in another cluster, or if it is stopped and cannot list its data.',
    'newcomer-data':
      'Blocks if the joining node has queues, or users or virtual hosts that the cluster lacks, because the join deletes them.',
    'newcomer-version':
      'Blocks if the joining node runs another RabbitMQ series than the cluster, and warns about another patch release.',
    cookie:
      'Blocks if the Erlang cookies differ, unless --sync-cookie can give the joining node the cookie of the cluster.',
    network: 'Blocks if a machine cannot resolve another one, or cannot reach its epmd or its node port.',
    ram: 'Blocks --ram if the cluster uses Khepri, or if its version has no RAM nodes.',
    plugins: 'Warns about plugins that all members have and the joining node lacks.',
    inventory:
      'Blocks if a member has a stream coordinator of its own, and warns about other differences between what is declared and what runs.',
    replicas: 'Blocks if the queues that should get a replica on the node cannot be listed.',
    definitions:
      "Blocks create-cluster if the file of --definitions changes the password of rabbitctl's user, so that the run could not finish.",
    replacement:
      'Blocks replace-node if both nodes are already members, so that the run would only shrink the cluster.',
  },
  'Installation on new machines': {
    'bare-machine':
      'Blocks if the machine has a running broker or RabbitMQ data, lacks apt or systemd, or is being installed by another run, or if the cluster still lists its node.',
    install:
      "Blocks if apt cannot install the versions or would remove a package, or if a member does not run Debian's package as rabbitmq-server.service.",
    'host-names':
      'Blocks if a host has several possible addresses, or if another machine resolves it to a loopback address.',
    configuration:
      "Blocks if a file that rabbitctl does not copy is missing, if a data directory in the settings is not empty, or if the node's listener addresses cannot be derived.",
    login: 'Blocks if a new cluster would have no administrator for rabbitctl, or no management plugin.',
  },
  'Nodes that leave': {
    leaver: 'Blocks if the leaving node may still run although its machine or the other nodes cannot reach it.',
    'only-copy': 'Blocks if queues or streams exist only on this node, and so would be lost.',
    majority:
      'Blocks if so many other replicas of a quorum queue or stream are down that it would lose its majority, or cannot remove a replica now.',
    redundancy: 'Warns about quorum queues and streams that could not survive the failure of a node afterwards.',
    discovery:
      'Warns if the peer discovery of other nodes names this host, because the node would join again when it starts empty.',
  },
  'repair-node': {
    broker: 'Blocks if rabbitctl cannot stop and start the broker.',
    'data-directory': "Blocks if the node's data cannot be set aside, or if the disk has no room for a copy.",
    changes: 'Blocks the end of a partition, and lists the definitions that differ and would be lost.',
    'own-queues': "Blocks if the node's data has a queue of which the cluster has no replica.",
    gone: 'Blocks --gone if a named node answers or its machine still has its data, or if another member is not named.',
    survivor: "Blocks --gone if the surviving node's own Raft data is damaged, or if it is older than 3.13.",
    cookie:
      'Blocks --gone if rabbitctl cannot give the surviving node a new Erlang cookie, which keeps the lost nodes out.',
    'lost-majority': 'Always blocks --gone, and says which messages and changes may be missing afterwards.',
  },
  'Stopping and starting a cluster': {
    together:
      'Blocks a stop if running nodes do not see each other, because each side would believe that it stopped last.',
    lasting: 'Warns about queues that do not survive the stop of all nodes.',
    members: 'Warns if no node knows the members, so that rabbitctl can use only the nodes in the config file.',
    down: 'Blocks a stop if rabbitctl cannot verify which process is the broker of a node.',
    'last-down':
      'Blocks a start if an unreachable node may have stopped last or, with Khepri, if the reachable nodes are no majority.',
    cookie: "Blocks a start if a node was given up by another, and warns if the machines' cookie files differ.",
    'stop-cluster': 'Warns before a start if the run of stop-cluster did not finish.',
  },
  'Backup and restore': {
    directory: 'Blocks a backup unless its directory is new or empty.',
    migration: 'Blocks a backup while a migration keeps the clients of a virtual host from connecting.',
    place: "Blocks if a cold backup would miss some of a node's data, or if the node would not find the restored data.",
    checksums: 'Blocks a restore if a file has changed since the backup.',
    archives: 'Blocks a restore if an archive was already damaged when it was backed up.',
    parts: 'Warns if the backup lacks the files of quorum queues or streams, and so cannot restore their messages.',
    names: 'Warns if the backup and the cluster have different members.',
    versions: 'Blocks a restore of settings or data to another release series, and of data to an older patch release.',
    definitions:
      "Blocks a restore that would take the password or the tag administrator from rabbitctl's user, and warns about objects that the server would refuse or skip.",
    policies:
      'Blocks if an imported policy would remove messages from an existing queue, or take its dead letter exchange away.',
    routing:
      'Blocks if an imported shovel or upstream would read from another cluster, or if a new binding may have had a void header value.',
    files: 'Warns about configuration files that the backup lacks, which stay and apply at the next start.',
    'omitted-files': 'Blocks if the restored settings need a file that neither the backup nor the machine has.',
    down: 'Blocks a restore of data while a broker runs.',
    cookie: 'Blocks a restore of data if a machine needs another Erlang cookie while other brokers run on it.',
  },
  'migrate-queues and change-queue': {
    selection: 'Blocks if an option names a policy or virtual host that does not exist.',
    change: 'Blocks change-queue if a queue cannot be changed, or cannot have the new arguments.',
    nodes: 'Blocks if a node is down, drained or cut off, or has an alarm.',
    flags: 'Blocks if the feature flag of quorum queues is off.',
    plugins: 'Blocks if a node lacks the shovel plugin, or the federation plugin that --into needs.',
    authorisation:
      'Blocks a run in place if LDAP, HTTP or OAuth 2 authorises clients, because removing permissions would not keep them out.',
    disk: 'Blocks if moving the messages would raise a disk alarm.',
    memory: 'Blocks if moving the messages would raise a memory alarm.',
    conversion:
      'Blocks if a quorum queue lacks a feature in use, if a queue would lose its dead letter exchange, or if it is not certain which policy a queue has.',
    'dead-letters':
      'Blocks at-least-once dead-lettering on a version before 3.12, and warns about queues that can lose dead letters without it.',
    queues:
      'Blocks if a queue does not run or HTTP cannot address its name, or if disconnecting the clients would delete the backlog of an auto-delete queue.',
    limits:
      'Blocks if a backlog exceeds its new limit, if a queue could expire or lose messages during the downtime, or if max-connections is below 2.',
    'message-size': 'Blocks if a queue could hold a message that is so large that a shovel would drop it.',
    protocols: 'Blocks if AMQP 1.0 clients are connected whose messages would lose properties.',
    routing: 'Blocks if a binding has a void header value, or if federation would make dead letters unroutable.',
    'hash-keys': 'Blocks if a consistent-hash exchange would send keys to other queues.',
    retries: 'Warns about users who could not retry a moved message.',
    access:
      "Blocks if rabbitctl's user lacks permissions or shares its login with clients, if the virtual host of --into exists, or if the run must write a read-only operator policy.",
    clients:
      'Blocks if clients could not declare their queues, start or consume afterwards, as with a global prefetch.',
    'boot-definitions': 'Blocks if the definitions that nodes import at boot would reset the default queue type.',
    links:
      'Warns about shovels and federation links that would lose messages or are not copied, and blocks if they keep the old virtual host from becoming empty.',
    exchanges: 'Warns that the messages in a delayed-message exchange do not move to the new virtual host.',
    speed: 'Warns if --measure could not measure the speed, or if another measurement has left its virtual host.',
  },
  'move-messages': {
    permissions: 'Blocks if the user lacks permissions in the virtual host, or may not declare the shovel.',
    alarms: 'Blocks if a node has a memory or disk alarm.',
    plugins: 'Blocks --to without --filter if a node lacks the shovel plugin.',
    queues:
      'Blocks if a queue is missing, down, exclusive or a stream, or if its type, durability or consumers make the move unsafe.',
    room: "Blocks if the messages exceed a target's max-length, or may exceed its max-length-bytes.",
    expiry:
      'Blocks before 4.0 if the target has a message TTL and a dead letter exchange, and warns about other ways in which the moved messages can expire.',
    mirrors:
      'Blocks if the source is a quorum queue and a target is mirrored, because a partition could then lose a batch.',
    'delivery-limit': "Blocks if reading or returning the messages could use up the source's delivery limit.",
    'message-size':
      'Blocks --to without --filter if the source could hold a message that is so large that a shovel would drop it.',
    memory: 'Blocks --to-origin and --filter if holding the messages could raise the memory alarm.',
    protocols: 'Blocks if the messages may have come over AMQP 1.0, and so would lose properties.',
    'left-behind':
      'Warns about messages that are not ready, such as delayed ones, and that therefore stay. Blocks if the search of --filter may lack matches.',
    retries: 'Warns about users who could not retry a moved message.',
    order: 'Warns if reading a quorum queue may have changed the order of its messages.',
  },
  'move-vhost': {
    source: 'Blocks if the source is closed, unless an earlier run has closed it for this target.',
    nodes: 'Blocks if a node of either cluster is down, drained or cut off, or if the target has an alarm.',
    amqp: 'Blocks if the AMQP port of either cluster does not answer.',
    disk: 'Blocks if a node of the target has less room than twice the messages.',
    outage: 'Warns if the estimated downtime is longer than --max-outage.',
    definitions:
      'Blocks if the target refuses an object, or has a queue or exchange of the same name with other properties.',
    replicas: 'Blocks if a mirrored queue would have no replica on the target.',
    policies: 'Blocks if a queue would get another length limit, TTL, expiry, delivery limit or dead letter route.',
    users:
      "Blocks if the target has a user of the same name with another password, or cannot check a copied user's password hash.",
    routing: 'Blocks if a binding matches a void header, or needs a built-in exchange that the target lacks.',
    'not-copied': 'Warns about limits, topic permissions, tags and other objects that stay different on the target.',
    mqtt: 'Blocks if the subscriptions of persistent MQTT 5 sessions would lose their options.',
    'full-queues': 'Blocks if the ready and unacknowledged messages of a queue with reject-publish exceed its limit.',
    'target-objects':
      'Blocks if a copied policy, binding, limit or permission would change what the target has of its own, or delete its messages.',
    clients:
      'Blocks if the target would refuse a connected client or lacks its listener, or if clients of the stream protocol or AMQP 1.0 could lose data.',
    'target-clients':
      'Blocks if clients already use the virtual host on the target, because the move disconnects them.',
    'hash-keys': 'Blocks if the order of the bindings of a consistent-hash exchange cannot be read.',
    leftovers: 'Blocks if queues or streams of the target already have messages.',
    messages:
      'Blocks if a delivery limit, a length limit or the expiry of a queue could delete messages during the move.',
    'auto-delete': 'Blocks if disconnecting the clients would delete the backlog of an auto-delete queue.',
    'left-behind':
      'Blocks if links of other virtual hosts or clusters depend on the source, or if a quorum queue withholds messages, and warns about all else that stays behind.',
  },
  'Sharded queues': {
    plugins: 'Blocks a declaration if a node lacks the plugin for the exchange.',
    members: 'Blocks a declaration if a node is not in service.',
    existing:
      'Blocks if a declaration conflicts with existing objects, or if the sharded queue to delete does not exist.',
    messages: 'Blocks a deletion if a shard may hold messages and has no known consumer.',
    bindings: 'Blocks a deletion if a binding connects the sharded queue to another object.',
    references:
      'Blocks a deletion if a queue, exchange or policy uses the sharded queue for dead letters, or as its alternate exchange.',
    replicas:
      'Blocks a deletion if a node with a replica is down or in another partition, because the deleted messages could return.',
  },
} satisfies Readonly<Record<string, Readonly<Record<string, string>>>>;

export type RunCheckName = {
  [Heading in keyof typeof runChecks]: keyof (typeof runChecks)[Heading];
}[keyof typeof runChecks];

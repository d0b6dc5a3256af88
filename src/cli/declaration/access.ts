import type { Tag } from './command.ts';

// The lines that whole-cluster commands share in their `needs`.

export const httpTo = (nodes: string, tag: Tag): string =>
  `HTTP to ${nodes}: rabbitmq_management, a user with the tag ${tag}`;

/** Packages and trial boots need root or passwordless sudo. */
export const rootSshTo = (nodes: string): string => `SSH to ${nodes}, as root or with passwordless sudo`;

export const ownerSshTo = (nodes: string): string =>
  `SSH to ${nodes}, as root, with passwordless sudo, or as the broker's owner (who cannot stop or start a systemd service)`;

export const openPorts = 'ports 4369 and 25672 open between all nodes, both ways';

/** Follows the lines for HTTP and SSH. */
export const exceptDeadNode = 'neither for a dead node, with --allow-unreached-node';

export const runDetection = `if the cluster is running, to detect an operation in progress: ${httpTo('one node', 'administrator')}`;

/** The description of a check that the broker limits to the user's virtual hosts. */
export const checksAllQueues =
  'Since 4.3.7, RabbitMQ ignores the queues of virtual hosts in which the user has no permissions. To pass there, the user needs the tag administrator, or the tag monitoring and permissions in every virtual host. Other users get exit code 77 instead of a pass.';

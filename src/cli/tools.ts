/** The node tools. Links let rabbitctl run under their names. */
export const tools = [
  'rabbitmqctl',
  'rabbitmq-diagnostics',
  'rabbitmq-queues',
  'rabbitmq-upgrade',
  'rabbitmq-plugins',
  'rabbitmq-streams',
] as const;

export type Tool = (typeof tools)[number];

/** RabbitMQ's own tools. Links let rabbitctl answer to their names. */
export const tools = [
  'rabbitmqctl',
  'rabbitmq-diagnostics',
  'rabbitmq-queues',
  'rabbitmq-upgrade',
  'rabbitmq-plugins',
  'rabbitmq-streams',
] as const;

export type Tool = (typeof tools)[number];

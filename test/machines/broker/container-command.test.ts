import { expect, it } from 'vitest';
import { type ContainerFacts, isBrokerContainer } from '../../../src/machines/broker/container-broker.ts';

it.each([
  [['docker-entrypoint.sh', 'rabbitmq-server'], true],
  [['/opt/rabbitmq/sbin/rabbitmq-server'], true],
  [['sh', '-ec', 'cp a b\nexec docker-entrypoint.sh rabbitmq-server\n'], true],
  [['bash', '-c', 'rabbitmq-server & sleep 9; tail -f /dev/null'], false],
  [['sh', '-c', 'cp a b; rabbitmq-server'], false],
  [['sleep', 'infinity'], false],
])('knows whether the command %j passes a stop on to the broker', ([Path, ...Args], expected) => {
  expect(isBrokerContainer({ Path, Args, HostConfig: {} } as unknown as ContainerFacts)).toBe(expected);
});

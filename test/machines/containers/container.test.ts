import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { containerOf } from '../../../src/machines/containers/engines.ts';
import { localHost } from '../../../src/ssh/local.ts';
import { seeded } from '../../helpers/properties.ts';

const machine = localHost();
const read = (line: string) => {
  const found = containerOf(line.split(' '), machine);
  return (
    found && [
      found.isService ? 'service' : found.engine.noun,
      found.name,
      found.cli.join(' '),
      ...(found.inPod ? [found.inPod] : []),
    ]
  );
};

it.each([
  ['docker exec -i mq1', ['container', 'mq1', 'docker']],
  ['sudo /usr/bin/podman --remote exec -u rabbitmq -i mq1', ['container', 'mq1', 'sudo /usr/bin/podman --remote']],
  ['nerdctl -n prod exec --env=A=b -i mq1 env B=c', ['container', 'mq1', 'nerdctl -n prod']],
  ['docker compose -f a.yaml exec -T mq1', ['service', 'mq1', 'docker compose -f a.yaml']],
  ['docker-compose exec -T mq1', ['service', 'mq1', 'docker-compose']],
  ['kubectl -n shop exec -i -c rabbitmq mq-0 --', ['pod', 'mq-0', 'kubectl -n shop', 'rabbitmq']],
  ['oc exec -i pod/mq-0 --container=mq -n shop --context a --', ['pod', 'mq-0', 'oc -n shop --context=a', 'mq']],
  ['microk8s.kubectl exec --stdin mq-0 -- env A=b', ['pod', 'mq-0', 'microk8s.kubectl']],
  ['lxc exec mq1 --', undefined],
  ['ip netns exec docker', undefined],
  ['docker exec -i', undefined],
])('reads the prefix %s', (line, expected) => {
  expect(read(line)).toEqual(expected);
});

it('finds the pod, its container and its namespace in any order of the options', async () => {
  const parts = [['mq-0'], ['-i'], ['-c', 'rabbitmq'], ['-n', 'shop'], ['--quiet']];
  const property = fc.property(fc.shuffledSubarray(parts, { minLength: parts.length }), (order) => {
    expect(read(`kubectl exec ${order.flat().join(' ')} --`)).toEqual(['pod', 'mq-0', 'kubectl -n shop', 'rabbitmq']);
  });
  await fc.assert(property, seeded(100));
});

import { type Answer, notFound, ok } from './answers.ts';
import { entryOf, mirrorCriticalOn, quorumCriticalOn } from './queues.ts';
import type { SimulatedNode, World } from './world.ts';

/** A node's answer to a health check. `since` returns true if the node runs the given version or a later one. */
export function healthCheck(
  world: World,
  node: SimulatedNode,
  name: string,
  since: (version: string) => boolean,
): Answer {
  const failed = (reason: string, more: object): Answer => ({
    status: 503,
    body: { status: 'failed', reason, ...more },
  });
  const fine = ok({ status: 'ok' });
  switch (name) {
    case 'alarms': {
      const alarms = [...world.alarms].map((alarm) => {
        const [resource, nodeName] = alarm.split(' ');
        return { resource, node: nodeName };
      });
      return alarms.length === 0 ? fine : failed('There are alarms in effect in the cluster', { alarms });
    }
    case 'virtual-hosts':
    case 'protocol-listener/amqp':
      return fine;
    case 'metadata-store/initialized/with-data':
      return since('4.0.6') ? fine : notFound;
    case 'quorum-queues-without-elected-leaders/all-vhosts': {
      const without = world.queues.filter(({ type, leader }) => type === 'quorum' && leader === '').map(entryOf);
      if (!since('4.1.0')) return notFound;
      return without.length === 0 ? fine : failed('There are queues without leaders', { queues: without });
    }
    case 'node-is-quorum-critical': {
      const critical = quorumCriticalOn(world, node);
      return critical.length === 0
        ? fine
        : failed('There are quorum queues that would lose their quorum', { queues: critical });
    }
    case 'node-is-mirror-sync-critical': {
      if (since('4.0.0')) return notFound;
      const critical = mirrorCriticalOn(world, node);
      return critical.length === 0
        ? fine
        : failed('There are classic mirrored queues without online synchronised mirrors', { queues: critical });
    }
    default:
      throw new Error(`the simulation has no health check ${name}`);
  }
}

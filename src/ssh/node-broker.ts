import { runAsRoot } from './as-root.js';
import { probeScript, startScript, stopScript } from './broker-scripts.js';
import type { BrokerProbe, BrokerService } from './broker-service.js';
import type { Host } from './host.js';

/** The unit of RabbitMQ's packages. */
export const brokerUnit = 'rabbitmq-server.service';

/**
 * Controls the broker of one node, such as `rabbit@mq1`, whether it is a systemd service or a standalone process. A
 * standalone broker restarts with its previous environment and arguments, which the stop saves on the machine.
 */
export function nodeBroker(host: Host, node: string): BrokerService {
  const script = (text: string): string[] => ['sh', '-c', text, 'rabbitctl', node];
  return {
    probe: async () => parseProbe((await runAsRoot(host, script(probeScript), { deadline: 60_000 })).stdout),
    stopArgv: script(stopScript),
    startArgv: script(startScript),
  };
}

function parseProbe(text: string): BrokerProbe {
  const facts: Readonly<Record<string, string | undefined>> = Object.fromEntries(
    text.split('\n').map((line) => line.split(/=(.*)/s).slice(0, 2)),
  );
  const states = ['active', 'activating', 'deactivating', 'inactive', 'failed'] as const;
  const runners = ['systemd', 'itself', 'container'] as const;
  const runner = runners.find((one) => one === facts.Runner);
  return {
    service: states.find((state) => state === facts.ActiveState) ?? 'unknown',
    ...(runner !== undefined && { runner }),
    ...(facts.Service && { unit: facts.Service }),
    ...(facts.Result && facts.Result !== 'success' && { result: facts.Result }),
    others: (facts.Others ?? '').split(' ').filter((name) => name !== ''),
    instance: facts.Instance || undefined,
    startedAt: facts.StartedAt ? Number(facts.StartedAt) : undefined,
    processes: Number(facts.Processes ?? 0),
    registered: facts.Registered === 'yes',
  };
}

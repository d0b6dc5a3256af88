import type { BrokerProbe, BrokerService } from '../broker-service.js';
import type { Host } from '../host.js';
import { fillTemplate, type TemplateTarget } from './command-templates.js';

/** A running broker as the HTTP API reports it. */
export interface RunningBroker {
  /** Seconds since 1970. May be off by a few seconds, because statistics lag. */
  readonly startedAt: number;
  readonly version: string;
  /** The pid in the broker's namespace. In a container it may be the same after every start. */
  readonly pid: string;
}

/**
 * A broker that the operator's own commands stop and start. `lookUp` asks the cluster, which also sees a drained node,
 * and returns undefined if the broker is down. Leftover processes are checked on its machine, if known. Instances
 * differ by pid and approximate start time.
 */
export function commandBroker(
  { node, templates, machine }: TemplateTarget,
  lookUp: () => Promise<RunningBroker | undefined>,
): BrokerService {
  return {
    probe: async (): Promise<BrokerProbe> => {
      const [running, leftovers] = await Promise.all([lookUp(), findLeftovers(machine, node)]);
      return {
        service: running === undefined ? 'inactive' : 'active',
        instance: running && `${node} ${running.version} ${running.pid} ~${running.startedAt}`,
        startedAt: running?.startedAt,
        ...(running !== undefined && { version: running.version }),
        ...leftovers,
      };
    },
    stopArgv: fillTemplate(templates.stop, node),
    startArgv: fillTemplate(templates.start, node),
  };
}

type LeftoverProcesses = Pick<BrokerProbe, 'processes' | 'registered'>;

async function findLeftovers(machine: Host | undefined, node: string): Promise<LeftoverProcesses> {
  if (machine === undefined) return { processes: 0, registered: false };
  const { stdout } = await machine.run(['sh', '-c', leftoversScript], { deadline: 60_000 });
  const [count = '', ...names] = stdout.trim().split('\n');
  const registered = names.includes(node.split('@')[0] ?? '');
  // A process does not show its node, so subtract the other nodes registered with epmd.
  const others = names.filter((name) => name !== node.split('@')[0] && !name.startsWith('rabbitmqcli')).length;
  return { processes: Math.max(Number(count) - others, registered ? 1 : 0), registered };
}

/** Prints the number of running brokers and the registered names, if pgrep and epmd are available. */
const leftoversScript = `
PATH=$PATH:/usr/lib/erlang/bin:/usr/local/lib/erlang/bin:/usr/lib64/erlang/bin
pgrep -c -f -- 'beam.* -s (rabbit|rabbit_prelaunch) (boot|start)' || [ $? = 1 ] || echo 0
epmd -names 2>/dev/null | sed -n 's/^name \\([^ ]*\\) at port .*/\\1/p'
`;

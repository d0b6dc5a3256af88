import { CheckFailed } from '../../errors.ts';
import type { Host, Output } from '../../ssh/host.ts';
import type { BrokerProbe, BrokerService } from '../broker/broker-service.ts';
import { type PackageManager, rabbitVersion } from './package-manager.ts';

/**
 * Manages RabbitMQ through the operator's own commands. Other packages, install times and holds are unknown: a node is
 * done when both the version command and the broker report the target. Any target is accepted; an unavailable version
 * fails in `stage` or `install`.
 */
export function commandPackages({ runner, node, templates }: TemplateTarget): PackageManager {
  const run = async (
    templateName: keyof typeof templates,
    argv: readonly string[],
    deadline: number,
  ): Promise<Output> => {
    const output = await runner.run(argv, { deadline });
    if (output.code === 0) return output;
    throw new CheckFailed(`the ${templateName} command of ${node} failed with code ${output.code}`, {
      node,
      hint: (output.stderr || output.stdout).trim(),
    });
  };
  const version = async (): Promise<string> => {
    const printed = (await run('version', fillTemplate(templates.version, node), 120_000)).stdout.trim();
    if (/^\S+$/.test(printed)) return printed;
    throw new CheckFailed(`the version command of ${node} does not print a version`, {
      node,
      hint: printed === '' ? 'It prints nothing.' : `It prints:\n${printed}\nIt must print only the version.`,
    });
  };
  const install = (wanted: string) => fillTemplate(templates.install ?? [], node, wanted);
  return {
    name: 'command',
    installed: async () => {
      const current = await version();
      const packages = [{ name: 'rabbitmq', version: current }];
      return { version: current, rabbitmq: rabbitVersion(current), installedAt: 0, held: false, packages };
    },
    candidate: async (target) => target,
    erlangOffers: async () => [],
    pinnedDowngrades: async () => [],
    changes: async (wanted) => {
      const current = await version();
      return current === wanted ? [] : [{ name: 'rabbitmq', from: current, to: wanted }];
    },
    stage: async (wanted, deadline = 1_800_000): Promise<undefined> => {
      if (templates.stage !== undefined) await run('stage', fillTemplate(templates.stage, node, wanted), deadline);
    },
    installArgv: install,
    restoreArgv: ([old]) => install(old?.version ?? ''),
    wayBack: ([old]) => [install(old?.version ?? '')],
    hold: async () => {},
  };
}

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
 * and returns undefined if the broker is down. Its machine, if known, shows whether its last pid still runs; other
 * brokers there do not count. Instances differ by pid and approximate start time.
 */
export function commandBroker(
  { node, templates, machine }: TemplateTarget,
  lookUp: () => Promise<RunningBroker | undefined>,
): BrokerService {
  let lastInstance: string | undefined;
  return {
    probe: async (earlier): Promise<BrokerProbe> => {
      const [running, { pids, hasName }] = await Promise.all([lookUp(), listBrokers(machine, node)]);
      if (running !== undefined) {
        const isApart = hasName && pids.length > 0 && !pids.includes(running.pid);
        lastInstance = `${node} ${running.version} ${running.pid} ~${running.startedAt}${isApart ? apartMark : ''}`;
      }
      const known = lastInstance ?? earlier ?? '';
      const registered = hasName && !known.endsWith(apartMark);
      return {
        service: running === undefined ? 'inactive' : 'active',
        instance: running && lastInstance,
        startedAt: running?.startedAt,
        ...(running !== undefined && { version: running.version }),
        processes: registered || pids.some((pid) => known.includes(` ${pid} ~`)) ? 1 : 0,
        registered,
      };
    },
    stopArgv: fillTemplate(templates.stop, node),
    startArgv: fillTemplate(templates.start, node),
  };
}

/** Ends the instance of a node that runs apart from its machine's epmd, as in a container: the name there is another broker's. */
const apartMark = ' ~apart';

/** Returns the pids of all brokers on the machine, and whether its epmd knows the node's name. */
async function listBrokers(machine: Host | undefined, node: string) {
  const output = await machine?.run(['sh', '-c', brokersScript], { deadline: 60_000 });
  const [first = '', ...names] = output?.stdout.split('\n') ?? [];
  return { pids: first.split(' ').filter((pid) => pid !== ''), hasName: names.includes(node.split('@')[0] ?? '') };
}

/** Prints a line of pids, then the registered names, if pgrep and epmd are available. */
const brokersScript = `
PATH=$PATH:/usr/lib/erlang/bin:/usr/local/lib/erlang/bin:/usr/lib64/erlang/bin
echo $(pgrep -f -- 'beam.* -s (rabbit|rabbit_prelaunch) (boot|start)')
epmd -names 2>/dev/null | sed -n 's/^name \\([^ ]*\\) at port .*/\\1/p'
`;

/** The operator's commands for tarballs, containers and other installations: argv templates with {node}, {host}, {short_host}, {version}. */
export interface CommandTemplates {
  /** Not set for a restart. */
  readonly install?: readonly string[];
  readonly stop: readonly string[];
  readonly start: readonly string[];
  /** Prints the version that is installed, and nothing else. */
  readonly version: readonly string[];
  /** Downloads what `install` needs. */
  readonly stage?: readonly string[];
  /** Run locally or on each node's machine. Commands that need root must call sudo themselves. */
  readonly where: 'local' | 'node';
}

/** Substitutes the placeholders in each argument of a template. */
export function fillTemplate(argv: readonly string[], node: string, version = ''): string[] {
  const host = node.replace(/^[^@]*@/, '');
  return argv.map((word) =>
    word
      .replaceAll('{node}', node)
      .replaceAll('{host}', host)
      .replaceAll('{short_host}', host.replace(/\..*/, ''))
      .replaceAll('{version}', version),
  );
}

export interface TemplateTarget {
  /** Where the templates run. */
  readonly runner: Host;
  /** The broker's machine; undefined if the templates run locally and the node is remote. */
  readonly machine?: Host;
  readonly node: string;
  readonly templates: CommandTemplates;
}

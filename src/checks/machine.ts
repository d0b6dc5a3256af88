import { commandOnMachine, commandToType } from '../advice.js';
import { headOf } from '../config/node-name.js';
import { reasonInLog } from '../operations/tables/boot-failures.js';
import { checkMachineClock } from './clock.js';
import { type Branch, type Diagnosis, failure, ok, skipped, warning } from './diagnosis.js';
import type { Machine } from './machine-inspection.js';

/** Reports from the machine's facts whether the node can run, whether it runs, and its latest logged errors. */
export function checkMachine(node: string, machine: Machine): Branch {
  const { probe, facts } = machine;
  return {
    title: 'its machine, over SSH',
    items: [
      ...machine.items,
      ...(facts === undefined ? [] : [installed(node, machine), cookie(machine), disk(machine)]),
      ...(probe === undefined ? [] : [service(node, machine), ...registration(node, machine)]),
      ...checkMachineClock(machine.clock),
      ...log(node, machine),
    ],
  };
}

function installed(node: string, { facts }: Machine): Diagnosis {
  if (facts?.version !== undefined && facts.halfInstalled !== undefined) {
    return failure(
      'package',
      `rabbitmq-server ${facts.version} is ${facts.halfInstalled}: its installation was cut short`,
      `To finish it, ${commandOnMachine(node, ['dpkg', '--configure', '-a'])}\nWhere that does not do, ${commandOnMachine(node, ['apt-get', '-f', 'install'])}`,
    );
  }
  if (facts?.version !== undefined) return ok('package', `rabbitmq-server ${facts.version}`);
  return warning(
    'package',
    'no package rabbitmq-server is installed',
    'Fine for a broker that came another way; its service and files are not looked for elsewhere.',
  );
}

function cookie({ facts }: Machine): Diagnosis {
  const owner = facts?.cookieOwner;
  if (owner === undefined) {
    return failure(
      'cookie',
      'the user rabbitmq has no .erlang.cookie',
      'Start the node once, which makes one, or copy that of the cluster: owner rabbitmq, mode 400.',
    );
  }
  const [user, mode = ''] = owner.split(' ');
  const advice = 'chown rabbitmq:rabbitmq and chmod 400 /var/lib/rabbitmq/.erlang.cookie';
  if (user !== 'rabbitmq')
    return failure('cookie', `.erlang.cookie belongs to ${user}: the node cannot read it`, advice);
  // Erlang refuses a cookie file that other users can read.
  if (!/^[4-7]00$/.test(mode))
    return failure('cookie', `.erlang.cookie has mode ${mode}: Erlang wants nobody else to read it`, advice);
  return ok('cookie', `there, of rabbitmq, mode ${mode}`);
}

function disk({ facts }: Machine): Diagnosis {
  const { diskFree: free, diskPercent: percent } = facts ?? {};
  if (free === undefined || percent === undefined) return skipped('disk', 'df tells nothing of it');
  const message = `${Math.floor(free / 1e6)} MB free where its data are, ${percent} % in use`;
  if (free < 50e6)
    return failure('disk', message, 'Free space there: RabbitMQ neither boots nor takes messages without.');
  return percent >= 95 ? warning('disk', message, 'Free space there.') : ok('disk', message);
}

function service(node: string, { probe }: Machine): Diagnosis {
  const unit = (probe?.unit ?? 'rabbitmq-server').replace(/\.service$/, '');
  const advice = `Start it: ${commandToType('start-node', [node])}\nWhy it did not start: ${commandOnMachine(node, ['journalctl', '-u', unit])}`;
  const others = probe?.others?.length ? `; these run there: ${probe.others.join(', ')}` : '';
  switch (probe?.service) {
    case 'active':
      return ok('service', probe.runner === 'systemd' ? `${unit} is active` : 'it runs, and is not run by systemd');
    case 'unknown':
    case undefined:
      return probe?.processes === 0
        ? failure('service', `no process and no service there is this node${others}`, advice)
        : skipped('service', 'not run by systemd');
    case 'activating':
      return failure(
        'service',
        `${unit} is still starting: it waits, or fails again and again`,
        'See the log below. A node that waits for others goes on when these are started.',
      );
    default:
      return failure(
        'service',
        `${unit} is ${probe?.service}${probe?.result === undefined ? '' : ` (${probe.result})`}`,
        advice,
      );
  }
}

function registration(node: string, { probe, facts }: Machine): readonly Diagnosis[] {
  if (probe === undefined || (probe.service !== 'active' && probe.processes === 0)) return [];
  const port = facts?.epmd.get(headOf(node));
  if (port !== undefined) return [ok('epmd', `knows ${headOf(node)} at port ${port}`)];
  const others = [...(facts?.epmd.keys() ?? [])];
  const message = others.length > 0 ? `knows ${others.join(', ')} and not ${headOf(node)}` : 'knows no node';
  return [
    failure(
      'epmd',
      message,
      `Is the node called ${node}? NODENAME in /etc/rabbitmq/rabbitmq-env.conf. If epmd was restarted meanwhile, restart the node.`,
    ),
  ];
}

function log(node: string, { log: text, probe }: Machine): readonly Diagnosis[] {
  if (text === undefined) return [];
  const lines = text.split('\n').filter((line) => /\[(error|critical)\]|BOOT FAILED|CRASH REPORT/i.test(line));
  const last = [...new Set(lines.map((line) => line.trim().slice(0, 200)))].slice(-3);
  if (last.length === 0) return [ok('log', 'no errors at its end')];
  const message = `errors at its end:\n${last.join('\n')}`;
  const runs = probe?.service === 'active';
  const reason = runs ? undefined : reasonInLog(text);
  const logCommand = runs
    ? commandToType('log_tail', [], { node })
    : commandOnMachine(node, ['tail', '-n', '100', `/var/log/rabbitmq/${node}.log`]);
  const advice = reason === undefined ? `More of it: ${logCommand}` : `By these words ${reason}.`;
  return [runs ? warning('log', message, advice) : failure('log', message, advice)];
}

import { headOf } from '../../config/addresses.ts';
import { slowBootWarning } from '../../machines/broker/boot-time.ts';
import { commandOnMachine, commandToType, lines, restartSteps, startAdvice } from '../../text/advice.ts';
import { megabytes } from '../../text/quantities.ts';
import { type Branch, type DoctorItem, failure, ok, skipped, warning } from '../doctor-item.ts';
import { latestInLog } from '../facts/boot-failures.ts';
import { logExcerpt } from '../facts/crash-reasons.ts';
import { explainFailedBoot } from '../facts/failed-boot.ts';
import { withoutClientEntries } from '../facts/log-entries.ts';
import { checkMachineClock } from './clock.ts';
import { logCommand } from './container.ts';
import type { InspectedMachine, Layout } from './machine-inspection.ts';
import { deletedMetadata } from './metadata-files.ts';
import { describeNeedrestart } from './needrestart.ts';

/** Reports from the machine's facts whether the node can run, whether it runs, and its latest logged errors. */
export function checkMachine(node: string, machine: InspectedMachine): Branch {
  const { probe, facts, container, dead } = machine;
  return {
    title: container === undefined ? 'its machine, over SSH' : `its ${container.engine.noun}`,
    items: [
      ...machine.items,
      ...(dead === undefined ? [] : [failure('service', dead.problem, dead.advice)]),
      ...(dead?.excerpt === undefined ? [] : [failure('log', `before it ended:\n${dead.excerpt}`)]),
      ...(facts === undefined ? [] : [installed(node, machine), cookie(node, machine), disk(machine)]),
      ...(probe === undefined ? [] : [service(node, machine), ...registration(node, machine)]),
      ...metadataFiles(node, machine),
      ...needrestart(machine),
      ...checkMachineClock(machine.clock),
      ...log(node, machine),
      ...(machine.unanswered ?? []),
    ],
  };
}

const packageLayout: Layout = {
  user: 'rabbitmq',
  cookieFile: '/var/lib/rabbitmq/.erlang.cookie',
  environmentFile: '/etc/rabbitmq/rabbitmq-env.conf',
  logDirectory: '/var/log/rabbitmq',
};

function installed(node: string, { facts, probe, container }: InspectedMachine): DoctorItem {
  if (facts?.version !== undefined && facts.halfInstalled !== undefined) {
    return failure(
      'package',
      `rabbitmq-server ${facts.version} is ${facts.halfInstalled}: its installation was interrupted`,
      `To finish it, ${commandOnMachine(node, ['dpkg', '--configure', '-a'])}\nIf that fails, ${commandOnMachine(node, ['apt-get', '-f', 'install'])}`,
    );
  }
  if (facts?.archive !== undefined)
    return ok('package', `RabbitMQ ${facts.version ?? 'of an unknown version'} in ${facts.archive}`);
  if (facts?.version !== undefined) return ok('package', `rabbitmq-server ${facts.version}`);
  if (container !== undefined || probe?.runner === 'container')
    return skipped('package', 'not checked: RabbitMQ comes with the image');
  return warning(
    'package',
    'the rabbitmq-server package is not installed',
    'Ignore this if RabbitMQ was installed another way. Only the default service and paths are checked.',
  );
}

function cookie(node: string, { facts }: InspectedMachine): DoctorItem {
  const owner = facts?.cookieOwner;
  const { user: brokerUser, cookieFile: file } = facts?.layout ?? packageLayout;
  const setting = facts?.cookieSetting;
  // Erlang opens or creates the file even if RabbitMQ then replaces the cookie.
  if (setting === '-setcookie' || (setting !== undefined && owner === undefined))
    return ok('cookie', `set by ${setting}`);
  if (owner === undefined) {
    return failure(
      'cookie',
      `the user ${brokerUser} has no .erlang.cookie`,
      `Start the node once to create it, or copy the cluster cookie to ${file}: owner ${brokerUser}, mode 400.`,
    );
  }
  const [user, mode = ''] = owner.split(' ');
  const hasOwner = user === brokerUser || brokerUser === 'root';
  // Erlang refuses a cookie file that other users can read.
  const hasMode = /^[4-7]00$/.test(mode);
  const advice = lines(
    !hasOwner &&
      `Set its owner, ${commandOnMachine(node, ['chown', brokerUser === 'rabbitmq' ? 'rabbitmq:rabbitmq' : brokerUser, file])}`,
    !hasMode && `Set its mode, ${commandOnMachine(node, ['chmod', '400', file])}`,
  );
  if (!hasOwner) return failure('cookie', `.erlang.cookie belongs to ${user}: the node cannot read it`, advice);
  if (!hasMode)
    return failure(
      'cookie',
      `.erlang.cookie has mode ${mode}: Erlang requires that only its owner can read it`,
      advice,
    );
  return ok('cookie', setting ? `set by ${setting}` : `present, owner ${user}, mode ${mode}`);
}

function disk({ facts }: InspectedMachine): DoctorItem {
  const { diskFree: free, diskPercent: percent } = facts ?? {};
  if (free === undefined || percent === undefined) return skipped('disk', 'df reports nothing for the data directory');
  const problem = `${megabytes(free, Math.floor)} free on the data disk, ${percent} % in use`;
  if (free < 50e6)
    return failure('disk', problem, 'Free up disk space: RabbitMQ needs it to boot and to accept messages.');
  return percent >= 95 ? warning('disk', problem, 'Free up disk space.') : ok('disk', problem);
}

function service(node: string, { probe, container }: InspectedMachine): DoctorItem {
  const others = probe?.others?.length ? `; other brokers there: ${probe.others.join(', ')}` : '';
  if (container !== undefined && probe !== undefined && probe.runner !== 'systemd') {
    if (probe.service === 'active') return ok('service', 'running in its container');
    const advice = `Check the node's name in the config file, and see the log: ${logCommand(container)}`;
    return failure('service', `its container runs, but has no process of this node${others}`, advice);
  }
  if (probe?.systemctlFailure !== undefined)
    return failure('service', probe.systemctlFailure, 'Repair systemd on that machine.');
  const unit = (probe?.unit ?? 'rabbitmq-server').replace(/\.service$/, '');
  const start = startAdvice(node, 'Start it');
  const hasJournal = probe?.runner !== 'itself' && !probe?.withoutRoot;
  const advice = hasJournal
    ? `${start}\nWhy it is not running: ${commandOnMachine(node, ['journalctl', '-u', unit])}`
    : start;
  const slowBoot = slowBootWarning(probe?.boot);
  if (probe?.bootLoop)
    return failure('service', `${unit} fails to boot, and systemd restarts it again and again`, 'See the log below.');
  switch (probe?.service) {
    case 'active':
      if (slowBoot !== undefined)
        return warning('service', `${unit} is active, but boots slowly`, `Note that ${slowBoot}`);
      if (probe.runner === 'container') return ok('service', 'running in its container');
      return ok('service', probe.runner === 'systemd' ? `${unit} is active` : 'running, but not managed by systemd');
    case 'unknown':
    case undefined:
      return probe?.processes === 0
        ? failure('service', `no process or service belongs to this node${others}`, advice)
        : skipped('service', 'not managed by systemd');
    case 'activating':
      return failure(
        'service',
        `${unit} is still starting`,
        'See the log below. A node that waits for its peers continues once they are started.',
      );
    default:
      if (probe?.runner === 'itself') return failure('service', 'the broker is stopped', advice);
      return failure(
        'service',
        `${unit} is ${probe?.service}${probe?.result === undefined ? '' : ` (${probe.result})`}`,
        advice,
      );
  }
}

function metadataFiles(node: string, { probe }: InspectedMachine): readonly DoctorItem[] {
  if (probe?.runner === 'container' && probe.metadataFiles === undefined)
    return [skipped('metadata files', "not checked: the container does not show the broker's open files")];
  if (probe?.metadataFiles !== 'deleted') return [];
  const { problem, advice } = deletedMetadata(node);
  return [failure('metadata files', `the node ${problem}`, advice)];
}

function needrestart({ facts }: InspectedMachine): readonly DoctorItem[] {
  if (facts?.needrestart === undefined) return [];
  const { problem, advice } = describeNeedrestart(facts.needrestart);
  return [warning('needrestart', problem, advice)];
}

function registration(node: string, { probe, facts }: InspectedMachine): readonly DoctorItem[] {
  if (facts?.isEpmdHanging)
    return [
      failure(
        'epmd',
        'hangs: it gave no answer within 3 s',
        'Peers and node tools cannot connect to this node without epmd. Check whether that process is stopped, and the load of the machine.',
      ),
    ];
  if (probe === undefined || (probe.service !== 'active' && probe.processes === 0)) return [];
  if (facts === undefined || probe.bootLoop) return [];
  if (facts.lacksEpmd) return [skipped('epmd', 'not checked: the program epmd is not in PATH')];
  const port = facts.epmd.get(headOf(node));
  if (port !== undefined) return [ok('epmd', `knows ${headOf(node)} at port ${port}`)];
  const others = [...facts.epmd.keys()];
  const problem = others.length > 0 ? `knows ${others.join(', ')} and not ${headOf(node)}` : 'knows no node';
  return [
    failure(
      'epmd',
      problem,
      `Is the node called ${node}? Check NODENAME in ${(facts.layout ?? packageLayout).environmentFile}. If epmd was restarted meanwhile, restart the node:\n${restartSteps(node)}`,
    ),
  ];
}

const bootEnds = { started: /Server startup complete/, failed: /BOOT FAILED/ };

function log(node: string, { log: text, probe, facts, container }: InspectedMachine): readonly DoctorItem[] {
  const { logDirectory } = facts?.layout ?? packageLayout;
  if (text === undefined) return [];
  if (text.trim() === '')
    return [
      skipped(
        'log',
        `not checked: ${container ? "the container's log" : 'the journal'} and ${logDirectory} have no lines of this node`,
      ),
    ];
  // In a container, the broker's process also runs during each attempt to boot.
  const isInLoop = container !== undefined && latestInLog(text, bootEnds) === 'failed';
  const runs = probe?.service === 'active' && !isInLoop;
  const boot = runs ? undefined : explainFailedBoot(text);
  const errors = logExcerpt(text, 5).join('\n');
  const hasFailed = probe?.bootLoop === true || probe?.result !== undefined;
  const reason = errors !== '' || hasFailed ? boot?.reason : undefined;
  if (errors === '' && reason === undefined) {
    // The broker logs this only as a warning.
    const ranOut = /out of file descriptors|\bemfile\b/.test(withoutClientEntries(text));
    return [
      ranOut
        ? warning('log', 'the broker has recently run out of file descriptors')
        : ok('log', 'no error in its last lines'),
    ];
  }
  const problem = `recent errors:\n${hasFailed && boot !== undefined ? boot.excerpt : errors}`;
  const more =
    runs || container
      ? commandToType('log_tail', [], { node })
      : commandOnMachine(node, ['tail', '-n', '100', `${logDirectory}/${node}.log`]);
  const advice = reason === undefined ? `See more: ${more}` : `The reason in the log: ${reason}.`;
  return [runs ? warning('log', problem, advice) : failure('log', problem, advice)];
}

import { existsSync, readFileSync } from 'node:fs';
import { joinNames } from '../../checks/finding.ts';
import { type Check, type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import { type MemberSurvey, pendingMembers } from '../../checks/survey/survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed } from '../../errors.ts';
import type { Host } from '../../ssh/host.ts';

/** Checks that a reboot takes down only its own node: no other broker, not rabbitctl, and not its way to another node. */
export const rebootCheck: Check = async (survey, options: RunOptions) => {
  if (!options.reboot) return [];
  // `reach` reports the other members.
  const reached = survey.members.filter(({ probe }) => probe !== undefined);
  const machines = await Promise.all(
    reached.map(async (one) => ({ ...one, ...(await identify(one.member.node.host)) })),
  );
  const turns = pendingMembers(survey, options).map(({ name }) => name);
  const found = machines.filter(({ name }) => turns.includes(name)).flatMap((machine) => obstacles(machine, machines));
  return toVerdicts('reboot', found, 'each reboot takes down only one node', reached.length === survey.members.length);
};

interface Identity {
  readonly bootId: string;
  /** The address from which rabbitctl's login arrives; empty without SSH. */
  readonly client: string;
  readonly addresses: readonly string[];
}

type Machine = MemberSurvey & Identity;

function obstacles({ name, probe, bootId, addresses }: Machine, all: readonly Machine[]): readonly RunFinding[] {
  const blocker = (problem: string, advice: string) => [
    { level: 'blocker', node: name, problem, separator: '. ', advice } as const,
  ];
  const others = all.filter((other) => other.name !== name);
  const sharing = [
    ...new Set([...(probe?.others ?? []), ...others.flatMap((other) => (other.bootId === bootId ? other.name : []))]),
  ];
  if (sharing.length > 0)
    return blocker(`a reboot would also stop ${joinNames(sharing)} on the same machine`, 'Omit --reboot');
  const wayOut = 'or leave this node out with --nodes';
  if (bootId === localBootId())
    return blocker('rabbitctl itself runs on its machine', `Run it from another machine, ${wayOut}`);
  // Many machines share the address of a container bridge.
  const behind = others.filter(({ client, addresses: own }) => addresses.includes(client) && !own.includes(client));
  if (behind.length === 0) return [];
  const names = joinNames(behind.map((other) => other.name));
  return blocker(`rabbitctl reaches ${names} through its machine`, `Use another jump host (ssh.jump), ${wayOut}`);
}

/** Runs without sudo, which would drop SSH_CONNECTION. */
async function identify(host: Host): Promise<Identity> {
  const { code, stdout, stderr } = await host.run(['sh', '-c', identityScript], { deadline: 60_000 });
  if (code !== 0)
    throw new CheckFailed(`${host.name} does not report its boot id and addresses`, { hint: stderr.trim() });
  const [bootId = '', client = '', ...rest] = stdout.split('\n');
  return { bootId, client, addresses: rest.join(' ').match(/\S+/g) ?? [] };
}

export const identityScript = `
cat /proc/sys/kernel/random/boot_id && echo "\${SSH_CONNECTION%% *}" || exit
addresses=$(PATH=$PATH:/usr/sbin:/sbin ip -o address show) || exec hostname -I
echo "$addresses" | awk '{ sub("/.*", "", $4); print $4 }'
`;

/** A container has the boot id of its machine. Only Linux has one, and only Linux runs the nodes. */
export const localBootId = (): string | undefined =>
  existsSync(bootIdFile) ? readFileSync(bootIdFile, 'utf8').trim() : undefined;

const bootIdFile = '/proc/sys/kernel/random/boot_id';

import { randomBytes } from 'node:crypto';
import { hostOf } from '../../config/addresses.ts';
import { script } from '../../ssh/script.ts';
import { quoteWord, quoteWords } from '../../text/quote.ts';
import type { BrokerSetup } from './broker-setup.ts';
import type { ConfigFile } from './config-files.ts';

/** The trial's own files, as its broker sees them. */
const trialDirectory = '/rabbitctl-trial';

const part = (name: string): string => script(`runs/trial/scripts/${name}.sh`);

/** Fails with the reason on stderr if the machine cannot isolate a trial. Runs as root, and changes nothing. */
export const requirementsScript = part('requirements');

// Each script starts the next in a new shell, and gets its text in a variable.
const work = `isolate_script=${quoteWord(part('isolate-and-start'))}${part('work')}`;
const supervise = `work_script=${quoteWord(work)}${part('supervise')}`;

/** Runs a trial, as root. sandbox.sh describes its arguments and stdin. */
export const sandboxScript = `supervise_script=${quoteWord(supervise)}${part('sandbox')}`;

/** The directory that the trial's broker owns. */
const brokerDirectory = `${trialDirectory}/broker`;

/** Returns the scripts that start the broker inside the sandbox, by file name. They hold secrets: send them over stdin. */
export function launchFiles(node: string, setup: BrokerSetup, put?: ConfigFile): Readonly<Record<string, string>> {
  return {
    launch: launchScript(node, setup, put),
    start: startScript(setup),
    'env.conf': envConf(node, setup),
    ...(put !== undefined && { settings: put.content }),
  };
}

/** Gives the file the owner and mode that it will have on the node. */
const putLines = ({ path }: ConfigFile): string => `target=${quoteWord(path)}
[ -e "$target" ] || install -D -m 640 -g "$group" /dev/null "$target"
cat ${trialDirectory}/settings >"$target"
`;

/** Runs as root in the copy. Logs are deleted there, because appending to one would copy all of it into memory. */
const launchScript = (
  node: string,
  { user, group, groups, limits, logs, lowPorts, environment }: BrokerSetup,
  put: ConfigFile | undefined,
): string => `
set -e
user=${quoteWord(user)} group=${quoteWord(group)} home=${quoteWord(environment.HOME ?? '/var/lib/rabbitmq')}
group=\${group:-$(id -g "$user")} groups=$(id -G "$user" | tr ' ' ,)
for name in ${quoteWords(groups)}; do groups=$groups,$(getent group "$name" | cut -d: -f3); done
case $group in *[!0-9]*) group=$(getent group "$group" | cut -d: -f3) ;; esac
${put === undefined ? '' : putLines(put)}mkdir -p ${brokerDirectory} ${trialDirectory}/empty "$home"
[ ! -d /var/lib/rabbitmq/mnesia ] || mount -n --bind ${trialDirectory}/empty /var/lib/rabbitmq/mnesia
[ ! -d /var/log/rabbitmq ] || find /var/log/rabbitmq/ -type f -size +64k -delete
rm -f -- ${quoteWords(logs)}
echo ${randomBytes(20).toString('hex')} >"$home/.erlang.cookie"
chmod 400 "$home/.erlang.cookie"
chown "$user:$group" "$home/.erlang.cookie" ${brokerDirectory} ${trialDirectory}/empty
printf '\\n127.0.0.1 %s\\n' ${quoteWord(hostOf(node))} "$(uname -n)" >>/etc/hosts
# Like systemd, settle for the highest limit that the machine allows.
for limit in ${quoteWords(limits)} --core=0; do
  prlimit --pid $$ "$limit" 2>/dev/null || prlimit --pid $$ "\${limit%=*}=$(prlimit --raw --noheadings -o HARD "\${limit%=*}")"
done
set -- setpriv --reuid="$(id -u "$user")" --regid="$group" --groups="$groups" --no-new-privs --bounding-set=-sys_admin,-sys_chroot,-sys_ptrace,-net_admin,-mknod
${lowPorts ? 'set -- "$@" --inh-caps=+net_bind_service --ambient-caps=+net_bind_service' : ''}
"$@" true
exec "$@" env -i /bin/sh ${trialDirectory}/start >${trialDirectory}/console 2>&1
`;

/** One unbound scheduler keeps the trial to about one core. */
const startScript = ({ environment, directory, server }: BrokerSetup): string => `
${exportLines({ ...environment, RABBITMQ_CONF_ENV_FILE: envConfFile })}
cd ${quoteWord(directory)} || exit
exec ${quoteWord(server)} +S 1:1 +SDcpu 1:1 +stbt u +sbwt none -run file eval ${trialDirectory}/agent -s erlang halt
`;

const envConfFile = `${trialDirectory}/env.conf`;

/** Reads the node's rabbitmq-env.conf, and then replaces the identity and the data paths, wherever they were set. */
function envConf(node: string, { environment }: BrokerSetup): string {
  const original = quoteWord(environment.RABBITMQ_CONF_ENV_FILE ?? '/etc/rabbitmq/rabbitmq-env.conf');
  const replaced = exportLines({
    RABBITMQ_NODENAME: `rabbitctl-trial@${hostOf(node)}`,
    // The agent boots the broker. Without `-s rabbit boot`, no probe mistakes this process for a node.
    RABBITMQ_NODE_ONLY: 'true',
    RABBITMQ_MNESIA_BASE: brokerDirectory,
    RABBITMQ_MNESIA_DIR: `${brokerDirectory}/data`,
    RABBITMQ_QUORUM_DIR: `${brokerDirectory}/data/quorum`,
    RABBITMQ_STREAM_DIR: `${brokerDirectory}/data/stream`,
    RABBITMQ_FEATURE_FLAGS_FILE: `${brokerDirectory}/feature-flags`,
    RABBITMQ_PLUGINS_EXPAND_DIR: `${brokerDirectory}/plugins`,
    RABBITMQ_PID_FILE: `${brokerDirectory}/pid`,
    ERL_CRASH_DUMP_SECONDS: '0',
  });
  return `
[ ! -f ${original} ] || . ${original}
${replaced}
unset RABBITMQ_ERLANG_COOKIE ERLANG_COOKIE
for trial_name in ERL_FLAGS ERL_AFLAGS ERL_ZFLAGS SERVER_ERL_ARGS SERVER_START_ARGS SERVER_ADDITIONAL_ERL_ARGS \\
  RABBITMQ_SERVER_ERL_ARGS RABBITMQ_SERVER_START_ARGS RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS; do
  eval "trial_value=\\\${$trial_name-}"
  case $trial_value in *-setcookie*)
    trial_value=$(printf %s "$trial_value" | sed -E 's/-setcookie\\s+\\S+//g')
    eval "$trial_name=\\$trial_value" ;;
  esac
done
`;
}

const exportLines = (variables: Readonly<Record<string, string>>): string =>
  Object.entries(variables)
    .map(([name, value]) => `export ${name}=${quoteWord(value)}`)
    .join('\n');

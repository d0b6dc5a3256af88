// Runs the config of docs/containers.md against containers that are set up like the pods of the Cluster Operator.
import { chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ComposeEngine, composeUnavailable, condaProgram, imageSeries } from '../lab/compose-engine.js';
import { reportToStderr } from '../lab/report.js';
import { until } from '../lab/until.js';
import { documentedBlock } from './documented-block.js';
import { Operator } from './operator.js';
import { outputOf } from './states.js';

const pods = ['mq-server-0', 'mq-server-1', 'mq-server-2'];
const nodeOf = (pod: string) => `rabbit@${pod}.mq-nodes.shop`;
const login = { username: 'default_user_x7-Qk', password: 'uG_4-secret' };

/** The operator finds the peers through Kubernetes instead of a list. */
const settings = `default_user = ${login.username}
default_pass = ${login.password}
cluster_formation.peer_discovery_backend = classic_config
${pods.map((pod, index) => `cluster_formation.classic_config.nodes.${index + 1} = ${nodeOf(pod)}`).join('\n')}
`;

/** Writes the volumes of a pod below `home`, as its init container would, and returns its service for Compose. */
function prepareService(pod: string, home: string): object {
  const files = {
    'data/.erlang.cookie': 'cookie-of-the-pods',
    'operator/enabled_plugins': '[rabbitmq_management,rabbitmq_prometheus].',
    'conf/default_user.conf': settings,
  };
  for (const [name, text] of Object.entries(files)) {
    const file = join(home, pod, name);
    mkdirSync(join(file, '..'), { recursive: true });
    writeFileSync(file, text, { mode: 0o600 });
    for (const path of [file, join(file, '..')]) chownSync(path, 999, 0);
  }
  return {
    ...{ image: `rabbitmq:${imageSeries}-management`, container_name: pod, hostname: pod },
    ...{ user: '999', read_only: true, cap_drop: ['ALL'], security_opt: ['no-new-privileges'] },
    environment: {
      RABBITMQ_ENABLED_PLUGINS_FILE: '/operator/enabled_plugins',
      RABBITMQ_USE_LONGNAME: 'true',
      RABBITMQ_NODENAME: nodeOf(pod),
    },
    networks: { default: { aliases: [`${pod}.mq-nodes.shop`] } },
    ports: pod === pods[0] ? ['127.0.0.1:15672:15672'] : [],
    volumes: [
      `./${pod}/data:/var/lib/rabbitmq`,
      `./${pod}/operator:/operator`,
      `./${pod}/conf/default_user.conf:/etc/rabbitmq/conf.d/11-default_user.conf:ro`,
    ],
  };
}

/** Podman runs the commands in the pods, and the real kubectl prints the Secret through the given template. */
const kubectlScript = (kubectl: string, calls: string): string => `echo "$3" >>'${calls}'
case $* in
  '-n shop exec -i -c rabbitmq '*' -- '*) pod=$7; shift 8; exec docker exec -i "$pod" "$@" ;;
  '-n shop get secret mq-default-user -o '*) shift 5
    exec '${kubectl}' create secret generic mq-default-user --dry-run=client "$@" \\
      --from-literal=username=${login.username} --from-literal=password=${login.password} ;;
  '-n shop port-forward mq-server-0 15672') ;;
  *) echo "unexpected: kubectl $*" >&2; exit 1 ;;
esac`;

const reason = composeUnavailable();

describe.skipIf(reason)(`pods of the Cluster Operator${reason ? `: skipped, this machine ${reason}` : ''}`, () => {
  let engine: ComposeEngine;
  let operator: Operator;
  const calls = () => join(operator.home, 'calls');
  /** Runs lines that a user would type. */
  const type = (lines: string) => {
    const prefix = engine.prefix.map((word) => `'${word}'`).join(' ');
    return operator.shell(
      `set -e\n${lines.replace(/^(rabbitctl|kubectl)/gm, `${prefix} $1`).replaceAll(' rabbitctl ', ' "$@" ')}`,
    );
  };

  beforeAll(async () => {
    engine = await ComposeEngine.start(reportToStderr);
    operator = new Operator(documentedBlock('containers.md', 'username_command'));
    const kubectl = await condaProgram('kubernetes-client', 'kubectl', reportToStderr);
    engine.addProgram('kubectl', kubectlScript(kubectl, calls()));
    const project = join(operator.home, 'compose.yaml');
    const services = Object.fromEntries(pods.map((pod) => [pod, prepareService(pod, operator.home)]));
    writeFileSync(project, JSON.stringify({ name: 'shop', services }));
    outputOf('compose', await engine.docker('compose', '-f', project, 'up', '-d'));
    await engine.awaitBrokers(pods);
    const isHealthy = async () => outputOf('health', await type('rabbitctl health')).includes('ok, 3 of 3 nodes run');
    await until('health to pass', isHealthy, { seconds: 300, every: 5000 });
  });
  afterAll(async () => {
    await engine?.end();
    operator?.leave();
  });

  test('the documented commands succeed', async () => {
    const printed = outputOf('the commands', await type(documentedBlock('containers.md', 'port-forward mq-server-0')));
    expect(printed.match(/No check failed/g)).toHaveLength(3);
    for (const pod of pods) expect(printed).toContain(`'${nodeOf(pod)}'`);
    expect(printed).not.toContain(login.password);
  });

  test('reads the Secret once for the user name and once for the password, and only for HTTP', async () => {
    const readsOf = async (line: string) => {
      writeFileSync(calls(), '');
      outputOf(line, await type(line));
      return readFileSync(calls(), 'utf8').match(/^get$/gm)?.length ?? 0;
    };
    expect(await readsOf('rabbitctl health')).toBe(2);
    expect(await readsOf('rabbitctl settings')).toBe(0);
    expect(await readsOf('rabbitctl -n mq-server-2 plugins enable rabbitmq_shovel')).toBe(0);
  });

  test('says so when a command takes away the rights of the user from the Secret', async () => {
    const { stderr } = await type(`rabbitctl set_user_tags ${login.username} monitoring`);
    expect(stderr).toContain(`User "${login.username}", which rabbitctl itself logs in as`);
  });
});

import { existsSync, readFileSync } from 'node:fs';
import { decodeAsciiFormat } from '../text/text-lines.ts';
import { type Environment, readVariable } from './flags-and-env.ts';

/** The RabbitMQ installation on this machine, as its node tools see it. */
export interface LocalBroker {
  readonly hasTools: boolean;
  /** The path of rabbitmq-env.conf. */
  readonly file: string;
  /** NODENAME in that file. Null if only the node or its tool can tell: the file computes it, or cannot be read. */
  readonly nodeName: string | null | undefined;
  readonly longnames: boolean;
}

/** Reads rabbitmq-env.conf where the node tools look for it. */
export function findLocalBroker(env: Environment): LocalBroker {
  const home = readVariable(env, 'RABBITMQ_HOME');
  const own = home === undefined || home.startsWith('/usr/lib/rabbitmq') ? undefined : home;
  const file = readVariable(env, 'RABBITMQ_CONF_ENV_FILE') ?? firstFile([own ?? '', '']);
  const hasTools = existsSync(own === undefined ? '/usr/lib/rabbitmq/bin/rabbitmqctl' : `${own}/sbin/rabbitmqctl`);
  try {
    return { hasTools, file, ...parseEnvConf(decodeAsciiFormat(readFileSync(file))) };
  } catch (error) {
    const isAbsent = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return { hasTools, file, nodeName: isAbsent ? undefined : null, longnames: false };
  }
}

/** Container images set RABBITMQ_HOME, but keep the file in /etc. */
function firstFile(prefixes: readonly string[]): string {
  const name = '/etc/rabbitmq/rabbitmq-env.conf';
  return prefixes.map((prefix) => prefix + name).find((file) => existsSync(file)) ?? name;
}

/** The file is a shell script that the user rabbitmq may write, so rabbitctl reads plain values and never runs it. */
export function parseEnvConf(text: string): Pick<LocalBroker, 'nodeName' | 'longnames'> {
  const lines = text.split('\n').filter((line) => !/^\s*#/.test(line));
  const plainValue = (name: string): string | null | undefined => {
    const assignments = lines.filter((line) => new RegExp(`\\b${name}=`).test(line));
    if (assignments.length === 0) return undefined;
    // An indented line may be under a condition.
    const plain = new RegExp(`^(?:export +)?${name}=(["']?)([\\w@.-]*)\\1(?:\\s+#.*|\\s*)$`);
    const values = assignments.map((line) => plain.exec(line)?.[2]);
    return values.includes(undefined) ? null : values.at(-1) || undefined;
  };
  const [nodeName, long] = ['NODENAME', 'USE_LONGNAME'].map((name) => {
    const prefixed = plainValue(`RABBITMQ_${name}`);
    return prefixed === undefined ? plainValue(name) : prefixed;
  });
  const isComputed = long === null || lines.some((line) => /^\s*(\.|source)\s/.test(line));
  return { nodeName: isComputed ? null : nodeName, longnames: /^(1|yes|true)$/i.test(long ?? '') };
}

import type { Flag } from './input.ts';

/** Names an option's value in the help: by its `helpValue`, by the table, or as the option's last word (`--ack-mode MODE`). */
export function valueName(option: string, flag: Flag): string {
  if (flag.type === 'option' && typeof flag.helpValue === 'string') return flag.helpValue;
  return (
    Object.entries(names).find(([, options]) => options.test(option))?.[0] ?? option.replace(/.*-/, '').toUpperCase()
  );
}

const names: Readonly<Record<string, RegExp>> = {
  ADDRESS: /^(local|peer)$/,
  COLUMN: /^sort$/,
  COMMAND: /^(hook-(before|after|stopped|switch)|on-change)$/,
  CONDITION: /^filter$/,
  DURATION: /^(expires|interval|max-age|max-outage|message-ttl|reconnect-delay|retry|since|soak)$/,
  FILE: /^(ca|cert|config|definitions|import|key|put|record|replay|report)$/,
  FORMAT: /^(formatter|output)$/,
  HOST: /^(ssh|server-name)$/,
  JSON: /^(arguments|headers|properties)$/,
  KEY: /^unset$/,
  'KEY=VALUE': /^set$/,
  LIST: /^(drop|ignore|permitted|skip)$/,
  MODE: /^(dead-letter-strategy|feature-flags|guest|packages|progress|restart)$/,
  N: /^(canary|count|cpu|delete-after|file-descriptors|initial-cluster-size|iterations|max-(connections|hops)|min-consumers|number|parallel(-stage)?|partitions|prefetch|priority|shards|speed|stream-initial-offset|tasks|within|(.*-)?limit)$/,
  NAME: /^(job|reference)$/,
  NODES: /^gone$/,
  PATTERN: /^keep-classic$/,
  QUEUE: /^to$/,
  SECONDS: /^timeout$/,
  SIZE: /^(memory(-max)?|storage|truncate|.*-bytes)$/,
  'STATE=SECONDS': /^state-timeout$/,
  TEXT: /^(description|payload)$/,
  TYPE: /^apply-to$/,
  USER: /^(admin|username)$/,
  VERSION: /^erlang$/,
  VERSIONS: /^via$/,
  VHOST: /^into$/,
  WHERE: /-on$/,
};

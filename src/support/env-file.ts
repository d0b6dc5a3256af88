import { type HiddenConfig, hideInSettings } from '../text/hide-secrets.ts';

/**
 * rabbitmq-env.conf is a shell script, in which any name or command may hold a secret. Keeps the names of variables and
 * the values that are known to be harmless. Omits comments.
 */
export function hideInEnvFile(file: string): HiddenConfig {
  const statements: string[] = [];
  let statement = '';
  for (const [token] of `${file}\n`.matchAll(tokens)) {
    // The lines of a here-document can look like assignments.
    if (token === '<<') {
      statement = token;
      break;
    }
    if (token !== '\n') statement += /^#./s.test(token) ? '' : token;
    else {
      if (!/^\s*#?$/.test(statement)) statements.push(statement.trim());
      statement = '';
    }
  }
  const lines = statements.map(shown);
  const secrets = [...new Set([...hideInSettings(file).secrets, ...statements.flatMap(secretsOf)])];
  if (statement !== '') lines.push('*** (the rest of the file)');
  return { text: lines.map((line) => `${line}\n`).join(''), secrets };
}

/** A comment, a quoted text, an escape, the start of a here-document, or one character. */
const tokens = /(?<!\S)#[^\n]*|'[^']*'?|"[^"\\]*(?:\\.[^"\\]*)*"?|\\.|<<|./gs;

function shown(statement: string): string {
  const [, start, name = '', quoted = ''] =
    /^((?:export[ \t]+)?(?:RABBITMQ_)?([A-Z][A-Z\d_]*)=)(.*)$/s.exec(statement) ?? [];
  if (start === undefined) return '***';
  const value = quoted.replace(/^(["'])(.*)\1$/, '$2');
  const isHarmless = name.endsWith('ERL_ARGS')
    ? emulatorFlags.test(value)
    : harmless.has(name) && plainValue.test(value);
  return isHarmless ? statement : `${start}***`;
}

/** A log may quote a hidden value. Under a name that says nothing, only a long one that is no path or number counts. */
function secretsOf(statement: string): readonly string[] {
  if (shown(statement) === statement) return [];
  const value = /^(?:export\s+)?\w+=(["']?)(?![/$]|[\d.]+\1$)([^\s"']{8,})\1$/.exec(statement)?.[2];
  return value === undefined ? hideInSettings(statement).secrets : [value];
}

const plainValue = /^(?:[\w@./:,+$-]|\{\w+\})*$/;
/** Such as `+S 4:4 +sbwt none`. Erlang's other arguments can set a cookie or any setting. */
const emulatorFlags = /^(?:\+[A-Za-z]{1,10} (?:[\d:]+|none|true|false)(?: +|$))*$/;

const harmless: ReadonlySet<string> = new Set(
  `NODENAME USE_LONGNAME NODE_IP_ADDRESS NODE_PORT DIST_PORT CTL_DIST_PORT_MIN CTL_DIST_PORT_MAX ERL_EPMD_ADDRESS ERL_EPMD_PORT
  CONFIG_FILE CONFIG_FILES ADVANCED_CONFIG_FILE ENABLED_PLUGINS ENABLED_PLUGINS_FILE PLUGINS_DIR PLUGINS_EXPAND_DIR
  MNESIA_BASE MNESIA_DIR QUORUM_DIR STREAM_DIR LOG LOGS LOG_BASE PID_FILE FEATURE_FLAGS FEATURE_FLAGS_FILE
  DISTRIBUTION_BUFFER_SIZE MAX_NUMBER_OF_PROCESSES MAX_NUMBER_OF_ATOMS SCHEDULER_BIND_TYPE IO_THREAD_POOL_SIZE
  ERL_MAX_PORTS ERL_CRASH_DUMP ERL_INETRC HOME PATH LANG LC_ALL TZ`.split(/\s+/),
);

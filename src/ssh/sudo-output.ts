import type { ExecOptions, Host, Output } from './host.js';
import { MarkedOutput } from './marks.js';
import { SampledOutput, samplePrefix } from './pam-sample.js';
import { sudoRelay } from './sudo-relay.js';

/** Starts the first line of stdout if that line names a mark or holds a sample. */
const firstLinePrefix = 'rabbitctl-sudo-';
const sudoMarkPrefix = `${firstLinePrefix}mark-`;

/** PAM modules that print nothing for sudo, which asks modules to be silent. Any other module may print. */
const quietModules =
  'access|cap|cracklib|deny|ecryptfs|elogind|env|faildelay|faillock|fprintd|gnome_keyring|group|keyinit|krb5|ldap|limits|listfile|localuser|loginuid|mkhomedir|namespace|nologin|oddjob_mkhomedir|permit|pwhistory|pwquality|rootok|selinux|sepermit|sss|sss_gss|succeed_if|systemd|systemd_home|tally2|time|tmpdir|tty_audit|umask|unix|usertype|wheel|winbind|wtmpdb';

/** An awk program that prints the other modules of sudo's PAM service, including those of included files. */
const listPrintingModules = `
function scan(name, depth,  places, at, file, line, words, count, found) {
  split("/etc/pam.d/ /usr/lib/pam.d/ /usr/etc/pam.d/", places)
  for (at = 1; at <= 3 && !found && depth < 6; at++) {
    file = substr(name, 1, 1) == "/" ? name : places[at] name
    while ((getline line < file) > 0) {
      found = 1; sub(/#.*/, "", line); count = split(line, words)
      if (!match(line, "[A-Za-z0-9_-]+[.]so")) { if (line ~ /include|substack/) scan(words[count], depth + 1); continue }
      module = substr(line, RSTART, RLENGTH - 3)
      if (module !~ /^pam_(${quietModules})$/ && (module != "pam_exec" || line ~ /stdout/)) print module
    }
    close(file)
  }
}
BEGIN { scan("sudo", 0) }`;

/**
 * Shell functions for a sudo whose PAM modules print to stdout, which is inside the marks of the login (marks.ts). A script
 * calls them in this order:
 * - `sudo_prints OPTIONS…` succeeds if PAM has such a module and sudo allows a shell. Other machines keep their plain sudo log.
 * - `sudo_marked USER PROGRAM…` names a mark in the first line of stdout, and puts that mark around the program's output.
 * - `prepare_sudo USER [PROGRAM]` looks for the relay (sudo-relay.ts). If there is no relay, or the module has the same user or
 * process as the command's output, it runs a harmless command. That output goes into the first line of stdout, as a sample of
 * PAM's text (pam-sample.ts).
 * - `exec_sudo ARGUMENTS…` needs no permission for a shell.
 *
 * A script sets `unfiltered` if its output does not pass through `runPastSudo`.
 */
export const sudoMarks = `${sudoRelay}
unfiltered= modules= relay= logs=
sudo_prints() {
  [ -n "$unfiltered" ] || modules=$(awk '${listPrintingModules}' 2>/dev/null)
  [ -n "$modules" ] && { sudo -n -l "$@" -- sh && sudo -n "$@" -- sh -c :; } </dev/null >/dev/null 2>&1
}
may_log_output() {
  rules=$(sudo -n -l) || return 0
  printf %s "$rules" | grep -qiE 'log_(input|output|std|tty)' || grep -i '^ *Plugin' /etc/sudo.conf | grep -qv 'sudoers[.]so'
} </dev/null 2>/dev/null
sample_with() (
  user=$1; shift
  sudo -n -l -u "$user" -- "$@" || exit
  sample=$( (exec_sudo -u "$user" -- "$@") && echo .) || exit
  echo "${samplePrefix}$(printf %s "\${sample%.}" | base64 | tr -d '\\n')" >&6
) 6>&1 </dev/null >/dev/null 2>&1
prepare_sudo() {
  [ -n "$modules" ] || return 0
  if owner=$(id -u "$1" 2>/dev/null) && find_relay; then
    ! may_log_output || logs=1
    if [ "$owner" = 0 ]; then unclear='python|script'; elif [ -n "$logs" ]; then unclear=python; else return 0; fi
  else
    unclear='echo|exec|lastlog|mail|motd|python|script'
  fi
  echo "$modules" | grep -qE "^pam_($unclear)" || return 0
  sample_with "$1" kill -l 9 || { [ -n "$2" ] && sample_with "$1" "$2" --version; } || echo ${samplePrefix}
}
exec_sudo() {
  [ -n "$relay" ] || exec sudo -n "$@"
  exec_relay "$owner" "$logs" sudo -n "$@"
}
sudo_marked() {
  user=$1 mark=${sudoMarkPrefix}$$-$(date +%s%N); shift
  echo "$mark"
  exec sudo -n -u "$user" -- sh -c 'trap : HUP INT TERM; echo "$1 $PPID $$"; (shift; exec "$@"); code=$?; printf %s. "$1"; exit $code' sh "$mark" "$@"
}
`;

/**
 * `host.run` for a script that may call `sudo_marked` or `prepare_sudo`: stdout has only the program's own output. If PAM's
 * text cannot be told from that output, stderr gets a warning.
 */
export async function runPastSudo(host: Host, argv: readonly string[], options: ExecOptions): Promise<Output> {
  const filter = new SudoFilter();
  const warning = `warning: stdout may contain text from a PAM module of sudo on ${host.name}. To leave it out, log in as rabbitmq or root (ssh.user), or allow sh in the sudoers file.\n`;
  const { onOutput } = options;
  if (onOutput === undefined) {
    const output = await host.run(argv, options);
    if (!output.stdout.startsWith(firstLinePrefix)) return output;
    const stdout = Buffer.concat([filter.take(Buffer.from(output.stdout)), filter.rest()]).toString();
    // sudo refuses with exit code 1, and callers recognise the refusal by an unchanged stderr.
    const warns = !filter.isExact && stdout !== '' && output.code !== 1;
    return { ...output, stdout, stderr: warns ? warning + output.stderr : output.stderr };
  }
  let hasOutput = false;
  let hasWarned = false;
  const forward = async (bytes: Uint8Array) => {
    hasOutput ||= bytes.length > 0;
    const warns = hasOutput && !filter.isExact && !hasWarned;
    hasWarned ||= warns;
    await Promise.all([
      warns && onOutput('stderr', Buffer.from(warning)),
      bytes.length > 0 && onOutput('stdout', bytes),
    ]);
  };
  const output = await host.run(argv, {
    ...options,
    onOutput: (stream, chunk) => (stream === 'stdout' ? forward(filter.take(chunk)) : onOutput(stream, chunk)),
  });
  await forward(filter.rest());
  return output;
}

/** Passes a stream unchanged, unless its first line names a mark or holds a sample. */
class SudoFilter {
  /** The start of the stream, buffered while it may still be that first line. */
  #head: Buffer | undefined = Buffer.alloc(0);
  #inner: MarkedOutput | SampledOutput | undefined;

  get isExact(): boolean {
    return !(this.#inner instanceof SampledOutput) || this.#inner.isExact;
  }

  take(chunk: Uint8Array): Uint8Array {
    if (this.#head === undefined) return this.#inner?.take(chunk) ?? chunk;
    const head = Buffer.concat([this.#head, chunk]);
    this.#head = undefined;
    const start = head.toString('latin1', 0, samplePrefix.length);
    if (![sudoMarkPrefix, samplePrefix].some((prefix) => prefix.startsWith(start.slice(0, prefix.length)))) return head;
    const end = head.indexOf('\n');
    if (end === -1) {
      this.#head = head;
      return Buffer.alloc(0);
    }
    const line = head.toString('latin1', 0, end);
    this.#inner = line.startsWith(samplePrefix) ? new SampledOutput(line) : new MarkedOutput(line);
    return this.take(head.subarray(end + 1));
  }

  rest(): Uint8Array {
    return this.#head ?? this.#inner?.rest() ?? Buffer.alloc(0);
  }
}

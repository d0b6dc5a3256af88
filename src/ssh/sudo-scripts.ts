import { quoteWord } from './quote.js';
import { sudoRelay } from './sudo-relay.js';

/** Starts the first line of stdout if that line names a mark. */
export const sudoMarkPrefix = 'rabbitctl-sudo-mark-';
/** Starts the first line of stdout if `prepare_sudo` ran. A sample follows in base64, if it took one. */
export const samplePrefix = 'rabbitctl-sudo-sample-';
/** Stands in place of the sample if the script ends without running its program. */
export const refusalWord = '!';
/** A script that needs `filteringSudo` prints only this prefix and its report, and exits with the code. */
export const modulesPrefix = 'rabbitctl-sudo-modules-';
export const modulesCode = 111;

/** PAM modules that print nothing for sudo, which asks modules to be silent. Any other module may print. */
const quietModules =
  'access|cap|cracklib|deny|ecryptfs|elogind|env|faildelay|faillock|fprintd|gnome_keyring|group|keyinit|krb5|ldap|limits|listfile|localuser|loginuid|mkhomedir|namespace|nologin|oddjob_mkhomedir|permit|pwhistory|pwquality|rootok|selinux|sepermit|sss|sss_gss|succeed_if|systemd|systemd_home|tally2|time|tmpdir|tty_audit|umask|unix|usertype|wheel|winbind|wtmpdb';

/**
 * An awk program that prints the other modules of sudo's PAM service, including those of included files. Without a
 * password, sudo skips the `password` lines and only sets credentials with the `auth` lines, which count fully only
 * with `exact`. Prints `unknown` for an included file that it cannot read, and fails if it finds no configuration.
 */
const listPrintingModules = String.raw`
function scan(name, places, at, file, found, line, more, words, count) {
 if (seen[name]++) return 1
 split("/etc/pam.d/ /usr/lib/pam.d/ /usr/etc/pam.d/", places)
 for (at = 1; at < 4 && !found; at++) {
  file = index(name, "/") == 1 ? name : places[at] name
  while ((getline line < file) > 0) {
   found = 1; sub(/#.*/, "", line)
   while (sub(/\\$/, " ", line) && (getline more < file) > 0) line = line more
   count = split(line, words)
   if (!match(line, /[A-Za-z0-9_-]+[.]so/)) { if (line ~ /include|substack/ && !scan(words[count])) printf "unknown,"; continue }
   module = substr(line, RSTART, RLENGTH - 3)
   if (words[1] ~ /password/ || words[1] ~ /auth/ && !exact && module !~ /echo|exec|lastlog|mail|motd|python|script/) continue
   if (module !~ /^pam_(${quietModules})$/ && (module != "pam_exec" || line ~ /stdout/)) printf "%s,", module
  }
 }
 return found
}
BEGIN { exit !(scan("sudo") || scan("other")) }`;

/** Succeeds if sudo loads a plugin other than sudoers. Such a plugin may print, and may log output. */
const hasPlugin = "{ grep -i '^[^#]*Plugin' /etc/sudo.conf | grep -qvE '[[:blank:]/]sudoers[.]so'; } 2>/dev/null";

/**
 * The functions of `filteringSudo` for a machine whose PAM modules are silent. On other machines the script ends before
 * it runs anything, and `runPastSudo` repeats it with `filteringSudo`. This keeps the usual command line short: Dropbear
 * accepts 9000 bytes. A script sets `unfiltered` if its output does not pass through `runPastSudo`.
 * A plugin and a wrapper in place of sudo count as modules. If `exact` is set, every machine needs `filteringSudo`, and
 * `none` stands for no module.
 */
export const plainSudo = `
unfiltered= exact=
sudo_prints() {
  [ -z "$unfiltered" ] || return
  modules=$([ ! -e /etc/pam.d/sudo ] || [ -r /etc/pam.d/sudo ] && awk -v exact="$exact" '${listPrintingModules}' 2>/dev/null) || [ ! -d /etc/pam.d/ ] || modules=unknown,
  ! ${hasPlugin} || modules=plugin,$modules
  [ -u "$(command -v sudo)" ] || modules=wrapper,$modules
  [ -z "$exact" ] || { [ -r /etc/sudo.conf ] || [ ! -e /etc/sudo.conf ] && modules=none,$modules; } || modules=plugin,$modules
  [ -n "$modules" ] || return
  { python3 -ISc '' || /usr/libexec/platform-python -ISc ''; } </dev/null >/dev/null 2>&1 && modules=$modules+python
  printf %s "${modulesPrefix}$modules"; exit ${modulesCode}
}
prepare_sudo() { :; }
exec_sudo() { exec sudo -n "$@"; }
`;

/**
 * Shell functions for a sudo whose PAM modules print to stdout, which is inside the marks of the login (marks.ts). A script
 * calls them in this order:
 * - `sudo_prints OPTIONS…` succeeds if sudo allows a shell, and a wrapper keeps its script in one piece.
 * - `sudo_marked USER PROGRAM…` names a mark in the first line of stdout, and puts that mark around the program's output.
 * - `prepare_sudo USER [PROGRAM]` looks for the relay (sudo-relay.ts). If there is none, or it cannot tell a module's writes
 * from the command's, this runs a harmless command. That output goes into the first line of stdout, as a sample of PAM's
 * text (`SampledOutput`). If `exact` is set, the script ends instead.
 * There is no relay for a wrapper in place of sudo, which hides sudo's pid, or for `stay_setuid`, which hides the target
 * user.
 * - `exec_sudo ARGUMENTS…` needs no permission for a shell.
 *
 * In doubt, `may_log_output` succeeds: the relay would otherwise discard the output that sudo copies.
 * @param report the names of the modules, each followed by a comma, and `+python` if the machine has Python
 */
export const filteringSudo = (report: string): string => `${sudoRelay(report.endsWith('+python'))}
modules=${quoteWord(report.replace('+python', ''))} relay= logs= exact=
sudo_prints() { { sudo -n -l "$@" -- sh && sudo -n "$@" -- sh -c '! false'; } </dev/null >/dev/null 2>&1; }
may_log_output() {
  [ -n "$rules" ] && { [ -r /etc/sudo.conf ] || [ ! -e /etc/sudo.conf ]; } || return 0
  printf %s "$rules" | grep -qiE '(^|[^!])log_(input|output|std|tty)' || ${hasPlugin}
} </dev/null 2>/dev/null
sample_with() (
  user=$1; shift
  sudo -n -l -u "$user" -- "$@" || exit
  sample=$( (exec_sudo -u "$user" -- "$@") && echo .) || exit
  echo "${samplePrefix}$(printf %s "\${sample%.}" | base64 | tr -d '\\n')" >&6
) 6>&1 </dev/null >/dev/null 2>&1
refuse() { echo '${samplePrefix}${refusalWord}'; exit ${modulesCode}; }
prepare_sudo() {
  filtered=none rules=$(sudo -n -l </dev/null 2>/dev/null)
  if [ -u "$(command -v sudo)" ] && ! echo "$rules" | grep -q stay_setuid && owner=$(id -u "$1" 2>/dev/null) && find_relay; then
    ! may_log_output || logs=1
    filtered='echo|exec|lastlog2?|mail|motd'
    [ "$owner" = 0 ] || { [ -n "$logs" ] || return 0; filtered="$filtered|script"; }
  fi
  [ -z "$exact" ] || [ -n "$relay" ] || refuse
  printf %s "$modules" | tr , '\\n' | grep -qvxE "none|pam_($filtered)" || return 0
  [ -z "$exact" ] || refuse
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

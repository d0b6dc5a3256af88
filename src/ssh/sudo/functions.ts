import { quoteWord } from '../../text/quote.ts';
import { script } from '../script.ts';

/** Starts the first line of stdout if that line names a mark. */
export const sudoMarkPrefix = 'rabbitctl-sudo-mark-';
/** Starts the first line of stdout if `prepare_sudo` ran. A sample follows in base64, if it took one. */
export const samplePrefix = 'rabbitctl-sudo-sample-';
/** Stands in place of the sample if the script ends without running its program. */
export const refusalWord = '!';
/** A script that needs `filteringSudo` prints only this prefix and its report, and exits with the code. */
export const modulesPrefix = 'rabbitctl-sudo-modules-';
export const modulesCode = 111;

/** The shell functions for the first attempt. They keep the usual command line short: Dropbear accepts 9000 bytes. */
export const plainSudo = `\nscan_pam='${script('ssh/sudo/pam-modules.awk')}'${script('ssh/sudo/may-print.sh')}`;

/** The shell functions for output that no filter reads. They add nothing to stdout. */
export const unfilteredSudo = `
sudo_prints() { false; }
prepare_sudo() { :; }
exec_sudo() { exec sudo -n "$@"; }
`;

/**
 * The shell functions for a sudo that may print.
 * @param report the names of the modules, each followed by a comma, and `+python` if the machine has Python
 */
export const filteringSudo = (report: string): string =>
  `${sudoRelay(report.endsWith('+python'))}modules=${quoteWord(report.replace('+python', ''))}${script('ssh/sudo/filter.sh')}`;

/**
 * Shell functions that run sudo below a relay, which passes on only the output of sudo's command.
 * - sudo's stdout is a Unix socket, so the kernel names the writer of each byte. The relay keeps the bytes of the target
 * user. sudo and its PAM modules write as root.
 * - A sudo that logs output copies the command's bytes itself, so the relay then keeps the bytes of sudo's process too.
 * - sudo gets a controlling terminal, to which it sends the messages of PAM. The relay discards that text.
 * - The command keeps stdin and stderr, and the relay exits with its exit code.
 *
 * A shell cannot do this. A minimal Debian has only Perl, and a minimal Red Hat only Python. The command cannot open
 * /dev/stdout, as it cannot if stdout is a pipe of the login user.
 * kill.sh finds the relay by its process name.
 * `find_relay` sets `relay` to the Python or to Perl's system call number, or fails.
 * `exec_relay UID LOGS COMMAND…` takes a non-empty LOGS if sudo may log output.
 */
export const sudoRelay = (hasPython: boolean): string => (hasPython ? pythonRelay : perlRelay);

const pythonRelay = `
find_relay() {
  for relay in python3 /usr/libexec/platform-python; do
    $relay -I -S -c 'import os, select, signal, struct; from socket import SO_PASSCRED; os.openpty()' && return
  done
  relay=; return 1
} </dev/null >/dev/null 2>&1
exec_relay() { exec $relay -I -S -c '${script('ssh/sudo/relay.py')}' "$@"; }
`;

const perlRelay = `
find_relay() {
  case $(uname -sm) in 'Linux x86_64') relay=47 ;; 'Linux aarch64') relay=212 ;; *) return 1 ;; esac
  perl -MPOSIX -MSocket=SO_PASSCRED -e 'exit(length pack("P", undef) != 8 || !-w "/dev/ptmx")' || { relay=; return 1; }
} </dev/null >/dev/null 2>&1
exec_relay() { exec env PERL_BADLANG=0 perl -e '${script('ssh/sudo/relay.pl')}' "$relay" "$@"; }
`;

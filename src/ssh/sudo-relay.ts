/** The process name of the relay, by which kill.ts finds it. Linux keeps 15 characters. */
export const relayName = 'rabbitctl-relay';

const inPython = `
import os, select, signal, socket, struct, sys
owner, logs, argv = int(sys.argv[1]), sys.argv[2], sys.argv[3:]
for number in signal.SIGINT, signal.SIGPIPE, signal.SIGXFSZ: signal.signal(number, signal.SIG_DFL)
try:
  with open("/proc/self/comm", "w") as name: name.write("${relayName}")
except OSError: pass
ours, theirs = socket.socketpair()
ours.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
master, slave = os.openpty()
child = os.fork()
if child == 0:
  os.setsid()
  os.open(os.ttyname(slave), os.O_RDWR)
  os.dup2(theirs.fileno(), 1)
  os.execvp(argv[0], argv)
theirs.close()
sources, ended = [ours, master], 0
while True:
  if not ended: ended, status = os.waitpid(child, os.WNOHANG)
  ready = select.select(sources, [], [], 0 if ended else 0.1 if ours in sources else 0.005)[0]
  if master in ready: os.read(master, 65536)
  if ours not in ready:
    if ended: sys.exit(128 + os.WTERMSIG(status) if os.WIFSIGNALED(status) else os.WEXITSTATUS(status))
    continue
  data, notes = ours.recvmsg(65536, 64)[:2]
  if not data:
    sources.remove(ours)
    continue
  pid, uid = struct.unpack_from("iI", notes[0][2])
  while data and (uid == owner or logs and pid == child):
    try: data = data[os.write(1, data):]
    except BlockingIOError: select.select([], [1], [])
`;

/** Debian's essential Perl has no recvmsg and no openpty, so this uses the system call and the ioctls of 64-bit Linux. */
const inPerl = String.raw`
use POSIX; use Socket qw(:DEFAULT SO_PASSCRED);
my ($recvmsg, $owner, $logs, @argv) = @ARGV;
$0 = "${relayName}";
my ($ours, $theirs, $master, $slave, $ended, $status);
my ($unlock, $number) = (pack("i", 0), pack("i", 0));
socketpair($ours, $theirs, AF_UNIX, SOCK_STREAM, 0) && setsockopt($ours, SOL_SOCKET, SO_PASSCRED, 1) or die "socket: $!";
sysopen($master, "/dev/ptmx", O_RDWR | O_NOCTTY) && ioctl($master, 0x40045431, $unlock) && ioctl($master, 0x80045430, $number) or die "ptmx: $!";
my $terminal = "/dev/pts/" . unpack("i", $number);
sysopen($slave, $terminal, O_RDWR | O_NOCTTY) or die "$terminal: $!";
my $child = fork // die "fork: $!";
if ($child == 0) {
  setsid; sysopen(my $own, $terminal, O_RDWR); dup2(fileno $theirs, 1);
  exec { $argv[0] } @argv; die "$argv[0]: $!";
}
close $theirs;
my ($sources, $buffer, $notes) = ("", "\0" x 65536, "\0" x 64);
vec($sources, fileno $_, 1) = 1 for $ours, $master;
while (1) {
  ($ended, $status) = (waitpid($child, WNOHANG), $?) unless $ended;
  next if select(my $ready = $sources, undef, undef, $ended ? 0 : vec($sources, fileno $ours, 1) ? 0.1 : 0.005) < 0;
  POSIX::read(fileno $master, my $text, 65536) if vec($ready, fileno $master, 1);
  unless (vec($ready, fileno $ours, 1)) {
    exit($status & 127 ? 128 + ($status & 127) : $status >> 8) if $ended;
    next;
  }
  my $vector = pack "P Q", $buffer, 65536;
  my $header = pack "Q Q P Q P Q Q", 0, 0, $vector, 1, $notes, 64, 0;
  my $size = syscall($recvmsg + 0, fileno $ours, $header, 0);
  die "recvmsg: $!" if $size < 0;
  vec($sources, fileno $ours, 1) = 0 if $size == 0;
  my ($pid, $uid) = unpack "x16 i I", $notes;
  next unless $uid == $owner || $logs && $pid == $child;
  for (my $at = 0; $at < $size;) {
    $at += POSIX::write(1, substr($buffer, $at, $size - $at), $size - $at) // do {
      die "write: $!" if $! != EAGAIN;
      select(undef, my $stdout = "\2", undef, undef); 0
    };
  }
}
`;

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
exec_relay() { exec $relay -I -S -c '${inPython}' "$@"; }
`;

const perlRelay = `
find_relay() {
  case $(uname -sm) in 'Linux x86_64') relay=47 ;; 'Linux aarch64') relay=212 ;; *) return 1 ;; esac
  perl -MPOSIX -MSocket=SO_PASSCRED -e 'exit(length pack("P", undef) != 8 || !-w "/dev/ptmx")' || { relay=; return 1; }
} </dev/null >/dev/null 2>&1
exec_relay() { exec env PERL_BADLANG=0 perl -e '${inPerl}' "$relay" "$@"; }
`;

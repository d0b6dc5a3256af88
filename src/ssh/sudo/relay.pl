# The relay that functions.ts describes. Arguments: RECVMSG UID LOGS COMMAND…
# The text travels inside single quotes, so it must contain none.
# Debian's essential Perl has no recvmsg and no openpty, so this uses the system call and the ioctls of 64-bit Linux.
use POSIX; use Socket qw(:DEFAULT SO_PASSCRED);
my ($recvmsg, $owner, $logs, @argv) = @ARGV;
$0 = "rabbitctl-relay";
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

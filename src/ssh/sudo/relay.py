# The relay that functions.ts describes. Arguments: UID LOGS COMMAND…
# The text travels inside single quotes, so it must contain none.
import os, select, signal, socket, struct, sys
owner, logs, argv = int(sys.argv[1]), sys.argv[2], sys.argv[3:]
for number in signal.SIGINT, signal.SIGPIPE, signal.SIGXFSZ: signal.signal(number, signal.SIG_DFL)
try:
  with open("/proc/self/comm", "w") as name: name.write("rabbitctl-relay")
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

# Shell functions for a sudo whose PAM modules print to stdout, which is inside the marks of the login (marks.ts). A script
# calls them in this order:
# - `sudo_prints OPTIONS…` succeeds if sudo allows a shell, and a wrapper keeps its script in one piece.
# - `sudo_marked USER PROGRAM…` names a mark in the first line of stdout, and puts that mark around the program's output.
# - `prepare_sudo USER [PROGRAM]` looks for the relay (functions.ts). If there is none, or it cannot tell a module's writes
# from the command's, this runs a harmless command. That output goes into the first line of stdout, as a sample of PAM's
# text (`SampledOutput`). If `exact` is set, the script ends instead.
# There is no relay for a wrapper in place of sudo, which hides sudo's pid, or for `stay_setuid`, which hides the target
# user.
# - `exec_sudo ARGUMENTS…` needs no permission for a shell.
# In doubt, `may_log_output` succeeds: the relay would otherwise discard the output that sudo copies.
# `modules` has the names of the modules, each followed by a comma.
relay= logs=
sudo_prints() { { sudo -n -l "$@" -- sh && sudo -n "$@" -- sh -c '! false'; } </dev/null >/dev/null 2>&1; }
may_log_output() {
  [ -n "$rules" ] && { [ -r /etc/sudo.conf ] || [ ! -e /etc/sudo.conf ]; } || return 0
  printf %s "$rules" | grep -qiE '(^|[^!])log_(input|output|std|tty)' || { grep -i '^[^#]*Plugin' /etc/sudo.conf | grep -qvE '[[:blank:]/]sudoers[.]so'; } 2>/dev/null
} </dev/null 2>/dev/null
sample_with() (
  user=$1; shift
  sudo -n -l -u "$user" -- "$@" || exit
  sample=$( (exec_sudo -u "$user" -- "$@") && echo .) || exit
  echo "rabbitctl-sudo-sample-$(printf %s "${sample%.}" | base64 | tr -d '\n')" >&6
) 6>&1 </dev/null >/dev/null 2>&1
refuse() { echo 'rabbitctl-sudo-sample-!'; exit 111; }
prepare_sudo() {
  filtered=none rules=$(sudo -n -l </dev/null 2>/dev/null)
  if [ -u "$(command -v sudo)" ] && ! echo "$rules" | grep -q stay_setuid && owner=$(id -u "$1" 2>/dev/null) && find_relay; then
    ! may_log_output || logs=1
    filtered='echo|exec|lastlog2?|mail|motd'
    [ "$owner" = 0 ] || { [ -n "$logs" ] || return 0; filtered="$filtered|script"; }
  fi
  [ -z "$exact" ] || [ -n "$relay" ] || refuse
  printf %s "${modules:?}" | tr , '\n' | grep -qvxE "none|pam_($filtered)" || return 0
  [ -z "$exact" ] || refuse
  sample_with "$1" kill -l 9 || { [ -n "$2" ] && sample_with "$1" "$2" --version; } || echo rabbitctl-sudo-sample-
}
exec_sudo() {
  [ -n "$relay" ] || exec sudo -n "$@"
  exec_relay "$owner" "$logs" sudo -n "$@"
}
sudo_marked() {
  user=$1 mark=rabbitctl-sudo-mark-$$-$(date +%s%N); shift
  echo "$mark"
  exec sudo -n -u "$user" -- sh -c 'trap : HUP INT TERM; echo "$1 $PPID $$"; (shift; exec "$@"); code=$?; printf %s. "$1"; exit $code' sh "$mark" "$@"
}

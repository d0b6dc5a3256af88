# The functions of filter.sh for a machine whose PAM modules are silent. On other machines `sudo_prints` reports the
# modules and ends the script before it has run anything. A plugin and a wrapper in place of sudo count as modules.
# If `exact` is set, every machine needs filter.sh, and `none` stands for no module. `scan_pam` holds pam-modules.awk.
sudo_prints() {
  modules=$([ ! -e /etc/pam.d/sudo ] || [ -r /etc/pam.d/sudo ] && awk -v exact="$exact" "${scan_pam:?}" 2>/dev/null) || [ ! -d /etc/pam.d/ ] || modules=unknown,
  # A plugin other than sudoers may print.
  ! { grep -i '^[^#]*Plugin' /etc/sudo.conf | grep -qvE '[[:blank:]/]sudoers[.]so'; } 2>/dev/null || modules=plugin,$modules
  [ -u "$(command -v sudo)" ] || modules=wrapper,$modules
  [ -z "$exact" ] || { [ -r /etc/sudo.conf ] || [ ! -e /etc/sudo.conf ] && modules=none,$modules; } || modules=plugin,$modules
  [ -n "$modules" ] || return
  { python3 -ISc '' || /usr/libexec/platform-python -ISc ''; } </dev/null >/dev/null 2>&1 && modules=$modules+python
  printf %s "rabbitctl-sudo-modules-$modules"; exit 111
}
prepare_sudo() { :; }
exec_sudo() { exec sudo -n "$@"; }

# Prints the version locks. dnf 4's plugin stores one per line, dnf 5 uses TOML; both files are world-readable.
locks() {
  list=$(sed -n 's/^ *locklist *= *//p' /etc/dnf/plugins/versionlock.conf 2>/dev/null)
  cat "${list:-/etc/dnf/plugins/versionlock.list}" /etc/dnf/versionlock.toml 2>/dev/null
}

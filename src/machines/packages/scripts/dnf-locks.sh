# Prints the version locks. dnf 4's plugin stores one per line, dnf 5 uses TOML; both files are world-readable.
locks() {
  list=$(sed -n 's/^ *locklist *= *//p' /etc/dnf/plugins/versionlock.conf 2>/dev/null)
  cat "${list:-/etc/dnf/plugins/versionlock.list}" /etc/dnf/versionlock.toml 2>/dev/null
}
# Locks on installed packages need no repository. With one, dnf would need its metadata, which may not be cached.
versionlock() { dnf --quiet --disablerepo='*' versionlock "$@"; }

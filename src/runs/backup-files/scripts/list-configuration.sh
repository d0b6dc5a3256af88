# $1 is the node, $2 `all` or `these`, the rest are paths. Keys are recognised by content or name. Certificates count as keys: an
# old certificate with a new key breaks TLS at the next start.
node=$1 mode=$2; shift 2
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/read-tree.sh
. runs/backup-files/scripts/holds-cookie.sh
locate_own_broker
# A service's start script may set variables that its unit does not show.
[ -z "$pid" ] || environment=$(environment_of "$pid")
process_home=$(variable HOME)
[ "$mode" = these ] ||
  set -- "$@" "$plugins_file" "$env_file" "$(variable RABBITMQ_ENABLED_PLUGINS_FILE)" "$(variable RABBITMQ_CONF_ENV_FILE)"
# An unpacked archive may keep its settings in the directory of the packages.
shared_dir=$conf_dir
for file; do case $file in /etc/rabbitmq/*) shared_dir=/etc/rabbitmq ;; esac; done
found=
[ "$mode" = these ] || found=$(search -L "$conf_dir" "$shared_dir" -type f) || exit
found=$(printf '%s\n' "$found" "$@" | sort -u) || exit
printf '%s\n' "$found" | while IFS= read -r file; do
  [ -f "$file" ] || continue
  kind=plain
  case $file in *.key | *.crt | *.cer | *.der | *.p12 | *.pfx | *.jks) kind=key;; esac
  if grep -q -e 'PRIVATE KEY-----' -e 'BEGIN CERTIFICATE-----' -- "$file" || holds_cookie "$file"; then kind=key; fi
  printf '%s ' "$kind"; sha256sum -- "$file" || exit
done

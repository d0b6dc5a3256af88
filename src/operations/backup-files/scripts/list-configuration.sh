# $1 is the node, $2 `all` or `these`, the rest are paths. Keys are recognised by content or name. Certificates count as keys: an
# old certificate with a new key breaks TLS at the next start.
node=$1 mode=$2; shift 2
. ssh/scripts/locate-broker.sh
. operations/backup-files/scripts/holds-cookie.sh
locate_own_broker
[ "$mode" = these ] || set -- "$@" "$plugins_file" "$env_file"
{
  [ "$mode" = these ] || find -L "$conf_dir" -type f 2>/dev/null
  for file; do if [ -f "$file" ]; then printf '%s\n' "$file"; fi; done
} | sort -u | while IFS= read -r file; do
  kind=plain
  case $file in *.key | *.crt | *.cer | *.der | *.p12 | *.pfx | *.jks) kind=key;; esac
  if grep -q -e 'PRIVATE KEY-----' -e 'BEGIN CERTIFICATE-----' -- "$file" || holds_cookie "$file"; then kind=key; fi
  printf '%s ' "$kind"; sha256sum -- "$file" || exit
done

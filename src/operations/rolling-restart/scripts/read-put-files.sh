# Prints the new and the previous file of settings, so that their secrets can be hidden.
. operations/rolling-restart/scripts/restart-record.sh
for file in new old; do [ ! -e "$notes/$file" ] || { text=$(base64 -w0 "$notes/$file") && echo "$file $text"; } || exit; done

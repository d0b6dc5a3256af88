# Prints the path of PACKAGE=VERSION in apt's archives, if it is there.
archived() {
  eval "$(apt-config shell archives Dir::Cache::archives/d)"
  # shellcheck disable=SC2154 # eval sets archives
  for file in "${archives%/}/${1%%=*}_$(echo "${1#*=}" | sed 's/:/%3a/g')"_*.deb; do [ ! -e "$file" ] || echo "$file"; done
}

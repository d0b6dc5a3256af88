# Replaces each argument PACKAGE=VERSION that the lists no longer have with its staged file. Sets `names` and `unlisted`.
names= unlisted=
for package; do names="$names ${package%%=*}"; done
listed=$(apt-cache show $names 2>/dev/null | awk '/^Package: / { name = $2 } /^Version: / { print name "=" $2 }')
for package; do
  shift; file=
  echo "$listed" | grep -qxF -- "$package" || { file=$(archived "$package"); unlisted=1; }
  set -- "$@" "${file:-$package}"
done

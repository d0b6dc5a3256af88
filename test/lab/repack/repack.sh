#!/bin/bash
# Repacks a build of conda-forge, or a generic-unix DIRECTORY, as Debian packages with the names, paths and ownership of
# Team RabbitMQ's packages.
#   repack.sh OUTDIR erlang VERSION
#   repack.sh OUTDIR rabbitmq-server VERSION OLDEST LIMIT [DIRECTORY]    accepts Erlang from release OLDEST to below LIMIT
# The hosts need Debian 12 or later, because Erlang uses their OpenSSL 3.
set -euo pipefail
umask 022
out=$1 program=$2 version=$3 given=${6:-}
here=$(dirname "$0")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
conda=$work/conda
applications=(asn1 crypto eldap inets mnesia os_mon parsetools public_key runtime_tools ssl syntax_tools tools xmerl)

# NAME VERSION ARCHITECTURE DEPENDS; the files come from $work/NAME.
pack() {
  mkdir -p "$work/$1/DEBIAN"
  cat >"$work/$1/DEBIAN/control" <<END
Package: $1
Version: $2
Architecture: $3
Depends: $4
Installed-Size: $(du -sk "$work/$1" | cut -f1)
Maintainer: rabbitctl lab <lab@example.org>
Description: $1 repacked, for tests only
END
  chmod -R go-w "$work/$1"
  dpkg-deb --root-owner-group -Znone -b "$work/$1" "$out/${1}_${2#*:}_$3.deb" >/dev/null
}

# PACKAGE APPLICATION
copy_application() {
  mkdir -p "$work/$1/usr/lib/erlang/lib"
  (cd "$conda/lib/erlang/lib" && tar -c --exclude={src,doc,examples,include} "$2"-*) | tar -x -C "$work/$1/usr/lib/erlang/lib"
}

pack_erlang() {
  local root=$work/erlang-base architecture name
  architecture=$(dpkg --print-architecture)
  for name in compiler erts kernel sasl stdlib; do copy_application erlang-base $name; done
  cp -a "$conda"/lib/erlang/{bin,erts-*,releases} "$root/usr/lib/erlang"
  sed -i -E 's|ROOTDIR="/.*/lib/erlang"|ROOTDIR="/usr/lib/erlang"|' "$root"/usr/lib/erlang/{.,erts-*}/bin/{erl,start}
  mkdir "$root/usr/bin"
  for name in epmd erl erl_call erlc escript; do ln -s ../lib/erlang/bin/$name "$root/usr/bin"; done
  pack erlang-base "1:$version-1" "$architecture" 'procps, libstdc++6, libtinfo6, zlib1g, libssl3'
  for name in "${applications[@]}"; do
    copy_application "erlang-${name/_/-}" "$name"
    pack "erlang-${name/_/-}" "1:$version-1" "$architecture" "erlang-base (= 1:$version-1)"
  done
}

# OLDEST LIMIT
pack_rabbitmq() {
  local root=$work/rabbitmq-server depends=passwd name
  local home=$root/usr/lib/rabbitmq/lib/rabbitmq_server-$version
  for name in base "${applications[@]/_/-}"; do depends+=", erlang-$name (>= 1:$1.0), erlang-$name (<< 1:$2.0)"; done
  mkdir -p "$home" "$root"/{usr/lib/rabbitmq/bin,etc/rabbitmq,var/lib/rabbitmq/mnesia,var/log/rabbitmq}
  cp -a "${given:-$conda/lib/rabbitmq}"/{escript,plugins,sbin} "$home"
  # The tools are copies of one large file.
  for name in "$home"/escript/rabbitmq-*; do
    if cmp -s "$name" "$home/escript/rabbitmqctl"; then ln -f "$home/escript/rabbitmqctl" "$name"; fi
  done
  rm -f "$home/sbin/rabbitmq-script-wrapper"
  sed -i 's/^SYS_PREFIX=.*/SYS_PREFIX=/' "$home/sbin/rabbitmq-defaults"
  ln -sr "$home"/sbin/* "$root/usr/lib/rabbitmq/bin"
  for name in rabbitmqctl rabbitmq-{diagnostics,plugins,queues,server,streams,upgrade}; do
    install -D "$here/wrapper.sh" "$root/usr/sbin/$name"
  done
  install -D -m 644 -t "$root/usr/lib/systemd/system" "$here/rabbitmq-server.service"
  for name in postinst prerm; do install -D "$here/$name.sh" "$root/DEBIAN/$name"; done
  pack rabbitmq-server "$version-1" all "$depends"
}

[ -n "$given" ] || micromamba create -q -y -p "$conda" --no-deps --override-channels -c conda-forge "$program==$version" >&2
if [ "$program" = erlang ]; then pack_erlang; else pack_rabbitmq "$4" "$5"; fi

# $1 is RabbitMQ's version, the rest PACKAGE=VERSION. Only for a trial's copy of the machine: replaces the files that
# an installation would replace, but runs no package script and keeps /etc. Downloads the packages that are not staged.
. machines/packages/scripts/apt-archived.sh
set -e
cd /rabbitctl-trial
mkdir packages
cd packages
server=rabbitmq-server=$1; shift
changes=$(apt-get -o Dir::Cache::pkgcache= --simulate --no-install-recommends --allow-change-held-packages install "$server" "$@")
missing=
for package in $(echo "$changes" | sed -n 's/^Inst \([^ ]*\) [^(]*(\([^ ]*\) .*/\1=\2/p'); do
  file=$(archived "$package")
  if [ -n "$file" ]; then ln -s "$file" .; else missing="$missing $package"; fi
done
[ -z "$missing" ] || apt-get -o Dir::Cache::pkgcache= -qq download $missing
old=$(echo "$changes" | sed -nE 's/^(Inst|Remv) (rabbitmq-server|erlang[^ ]*|esl-erlang) \[.*/\2/p')
# Directories that hold other files stay, as with dpkg.
[ -z "$old" ] || dpkg-query -L $old | grep -E '^/usr/lib/(erlang|rabbitmq)/' | sort -ru | xargs -d '\n' rm -df 2>/dev/null || true
for file in *.deb; do
  [ -e "$file" ] || continue
  dpkg-deb --fsys-tarfile "$file" >files.tar
  tar -xf files.tar -C / --keep-directory-symlink --no-overwrite-dir --anchored --exclude=./etc --exclude=./var --exclude=./usr/share/doc
  rm "$file" files.tar
done

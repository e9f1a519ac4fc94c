# shellcheck shell=bash
# What the trials and the release check build into $cache: a Debian system, earlier releases, and packages.
# shellcheck disable=SC2154 # variables of scripts/package-trial

# cached NAME COMMAND...: unless $cache/NAME exists, the command creates it under the name that it gets as its last
# argument. A trial that starts meanwhile waits for the result.
cached() (
  local name=$cache/$1
  shift
  exec 8>"$name.lock"
  flock 8
  [[ ! -e $name ]] || exit 0
  rm -rf --one-file-system "$name.new"
  "$@" "$name.new" >"$name.log" 2>&1 || { tail -n 20 "$name.log" >&2; exit 1; }
  mv "$name.new" "$name"
)

# apt_sources STEM: writes this machine's sources to STEM.list and its options to STEM.conf, for mmdebstrap.
apt_sources() {
  # shellcheck disable=SC2016 # apt fills them in
  apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' 'Origin: Debian' \
    | sort -u >"$1.list" || return
  apt-config dump | grep '^Acquire::' >"$1.conf" || true
}

# shellcheck disable=SC1091
codename() (. /etc/os-release && echo "$VERSION_CODENAME")

# debian DIR: a system of this machine's release.
debian() {
  minimal_debian "$1" "$(codename)" 'postgresql openssl pgbackrest rpm patroni python3-etcd python3-idna etcd-server haproxy
    pgbouncer prometheus python3-apt openssh-server sudo' true
}

# debian_13 DIR: the first release that has Java 25. Java comes in all versions that apt knows, to be upgraded.
debian_13() {
  minimal_debian "$1" trixie 'postgresql openssl openjdk-25-jre-headless' \
    'apt-cache madison openjdk-25-jre-headless | cut -d "|" -f 1,2 | tr -d " " | tr "|" = | xargs apt-get -q download'
}

# minimal_debian DIR CODENAME PACKAGES COMMAND: the machines have no network, so the packages that they install are in a
# repository on their disk, to which the command may add. PostgreSQL's libraries are installed already: they take most of
# apt's time.
minimal_debian() {
  local root=$1 deb libraries
  apt_sources "$root" && sed -i "s/ $(codename)/ $2/" "$root.list" || return
  # shellcheck disable=SC2016 # mmdebstrap runs the hooks
  mmdebstrap --quiet --variant=essential --aptopt="$root.conf" --dpkgopt=force-unsafe-io \
    --include='apt,systemd-sysv,procps,tzdata,netbase,ucf,locales,perl,libjson-perl,libreadline8,libpq5' \
    --customize-hook='mkdir -p "$1/srv/debs/partial" && APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install -q -y \
      --download-only -o "Dir::Cache::archives=$1/srv/debs" '"${3//$'\n'/}" \
    --customize-hook='cd "$1/srv/debs" && export APT_CONFIG=$MMDEBSTRAP_APT_CONFIG && '"$4" \
    "$2" "$root" "$root.list" || return

  cd "$root/srv/debs" || return
  for deb in *.deb; do
    # apt would read the escaped colon of an epoch as part of a URI.
    [[ $deb != *%* ]] || { mv "$deb" "${deb//%/}" && deb=${deb//%/}; }
    printf '%s\nFilename: ./%s\nSize: %s\nSHA256: %s\n\n' "$(dpkg-deb --field "$deb")" "$deb" "$(stat -c %s "$deb")" \
      "$(sha256sum <"$deb" | cut -d ' ' -f 1)"
  done >Packages
  # For a client that is on none of the machines.
  dpkg-deb --extract postgresql-client-[0-9]*.deb "$root/srv/client" || return
  rm -rf "$root"/etc/apt/sources.list.d/* "$root/etc/apt/apt.conf.d/99mmdebstrap" "$root/etc/hostname" "$root/etc/resolv.conf"
  echo 'deb [trusted=yes] file:/srv/debs ./' >"$root/etc/apt/sources.list"
  libraries=(libllvm* libxslt*)
  chroot "$root" apt-get -q update && chroot "$root" apt-get -q -y install "${libraries[@]%%_*}"
}

# built_release COMMIT: prints the directory of a built checkout.
built_release() {
  local name
  name=release-$(git rev-parse --verify "$1^{commit}") && cached "$name" scripts/lab/build-commit "$1" && echo "$cache/$name"
}

# older_package DIR: the .deb of commit $from. Like its users, it has the Java that it was written for, if that is installed.
older_package() {
  local checkout jdk
  checkout=$(built_release "$from") || return
  jdk=/usr/lib/jvm/java-$(sed -n 's|.*<maven.compiler.release>\([0-9]*\)<.*|\1|p' "$checkout/pom.xml")-openjdk-$(dpkg --print-architecture)
  [[ -x $jdk/bin/jlink ]] || jdk=${JAVA_HOME-}
  JAVA_HOME=$jdk "$checkout/scripts/package" --output "$1" deb
}

# current_packages DIR: all packages of this checkout that this machine can build.
current_packages() {
  local kinds=(deb tar system-java sbom)
  ! command -v rpmbuild >/dev/null || kinds+=(rpm)
  scripts/package --output "$1" "${kinds[@]}"
}

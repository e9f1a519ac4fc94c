# shellcheck shell=bash
# Checks the packages as files, and installs the .rpm and the .tar.gz.
# shellcheck disable=SC2154 # variables of scripts/package-trial

formats() {
  local rpm=("$work"/package/*.rpm)
  modules
  (cd "$work/package" && sha256sum --check --quiet SHA256SUMS) || fail 'the checksums are wrong'
  components
  if command -v lintian >/dev/null; then
    lintian --allow-root --fail-on error "$work"/package/{,system-java/}*.deb || fail 'lintian reports errors'
  else
    say 'skipped: lintian is not installed'
  fi
  boot pg1 witness
  say 'the .tar.gz is installed'
  cp "$work"/package/*.tar.gz "$work/machines/pg1/root/rale.tar.gz"
  apt_get pg1 install openssl
  logged pg1 sh -c 'tar -C /opt -xzf rale.tar.gz && /opt/rale/lib/rale/configure'
  logged pg1 /opt/rale/bin/ralectrl INIT
  [[ -f ${rpm[0]} ]] || { say 'skipped: the .rpm, rpmbuild is not installed'; return; }
  if command -v rpmlint >/dev/null; then
    rpmlint --rpmlintrc conf/package/rpmlintrc "${rpm[0]}" || fail 'rpmlint reports errors'
  else
    say 'skipped: rpmlint is not installed'
  fi
  install_rpm "${rpm[0]}" "$(tokens pg1 | head -n 1)"
}

# The CycloneDX file must name exactly the libraries in the package, and the version of its runtime.
components() {
  local list=("$work"/package/*.cdx.json) lib=$work/unpacked/usr/lib/rale jars
  dpkg-deb --extract "$work"/package/*.deb "$work/unpacked"
  jars=$(jq -r '.components[] | select(.group and .group != "org.rale")
    | "\(.name)-\(.version)\((.purl | capture("classifier=(?<c>[^&]+)") | "-" + .c) // "").jar"' "${list[0]}" | sort)
  diff - <(find "$lib/lib" -name '*.jar' ! -name 'librale-*' ! -name 'rale-*' -printf '%f\n' | sort) <<<"$jars" ||
    fail 'the list of components differs from the libraries'
  grep -qxF "$(jq -r '.components[] | select(.name == "openjdk") | "JAVA_RUNTIME_VERSION=\"\(.version)\""' "${list[0]}")" \
    "$lib/runtime/release" || fail 'the list of components lacks the runtime'
}

# Debian's rpm runs the scripts, but knows none of the packages that the .rpm requires.
install_rpm() {
  local rpm=(rpm --nodeps --force-debian) left
  say 'the .rpm is installed, joins the cluster, and is replaced and erased'
  cp "$1" "$work/machines/witness/root/rale.rpm"
  apt_get witness install rpm openssl
  logged witness "${rpm[@]}" --install rale.rpm
  said witness 'ralectrl JOIN'
  logged witness ralectrl JOIN "$2"
  logged witness systemctl is-enabled raled
  logged witness "${rpm[@]}" --reinstall rale.rpm
  current witness raled || fail 'the replaced raled still runs'
  within 30 at witness ralectrl PUT greeting hello
  logged witness "${rpm[@]}" --erase rale
  ! at witness pgrep java || fail 'raled runs on after its package was erased'
  left=$(at witness find /usr /etc/systemd -name 'rale*')
  [[ -z $left ]] || fail "erasing left $left"
  at witness test -f /var/lib/rale/data/cluster.db || fail 'erasing removed the data'
}

# Fails where a library needs a module that the packages' Java lacks. What libraries can do without is
# listed here: graphics (jackson-databind, pgjdbc), flight recordings (netty), Kerberos (pgjdbc).
# java.sql brings java.transaction.xa.
modules() {
  local found module
  found=$("${JAVA_HOME:+$JAVA_HOME/bin/}jdeps" --ignore-missing-deps --multi-release 25 -q -s \
    -cp 'raled/target/lib/*:ralectrl/target/lib/*' raled/target/raled.jar ralectrl/target/ralectrl.jar \
    raled/target/lib/*.jar ralectrl/target/lib/{rale-,HdrHistogram,postgresql,snakeyaml}*.jar \
    | awk '$NF ~ /^(java|jdk)\./ { print $NF }' | sort -u)
  for module in $found; do
    case ,$(cat conf/package/modules),java.desktop,jdk.jfr,java.security.jgss,java.transaction.xa, in
      *",$module,"*) ;;
      *) fail "jdeps finds the module $module, which conf/package/modules does not name" ;;
    esac
  done
}

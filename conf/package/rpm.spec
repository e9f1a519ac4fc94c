# scripts/package calls rpmbuild with this, and defines the macros that are not rpm's own.
# The file "preinst" is conf/package/deb/preinst, with each percent sign doubled.
Name: rale
Version: %{rale_version}
Release: %{rale_release}
Summary: Consensus and key-value store for PostgreSQL high availability
# RALE's own. THIRD-PARTY, among the documents, lists those of the runtime and the libraries.
License: MIT
Group: Applications/Databases
Packager: %{maintainer}
Requires: glibc >= %{glibc}, libgcc, libstdc++, zlib, shadow-utils, systemd, findutils, bash, util-linux, procps-ng, openssl
# The libraries of the Java runtime are its own.
AutoReqProv: no

# The tree is ready: nothing is to be stripped or packed again.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
# The same bytes, whoever builds it and when.
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _binary_payload w9.zstdio

%description
Three machines agree on which PostgreSQL server is the primary: raled is the
daemon, ralectrl the command line, rale-pg the agent that starts, stops and
promotes PostgreSQL. A Java runtime is included.

%install
cp -a %{tree}/. %{buildroot}
# The other name is Debian's.
mv %{buildroot}/usr/share/zsh/vendor-completions %{buildroot}/usr/share/zsh/site-functions
sed -i '1s|^#!/usr/bin/env bash$|#!/bin/bash|' $(grep -rl '^#!/usr/bin/env bash$' %{buildroot}/usr/lib/rale/postgresql)
find %{buildroot} -name '*.so' -exec chmod 755 {} +

# Only after the files of the older version are gone, since all jars are on the class path.
%posttrans
/usr/lib/rale/configure

%pre -f %{preinst}
%preun
if [ $1 = 0 ]; then
  /usr/lib/rale/configure --remove
  systemctl --quiet --no-reload disable rale-pg.service raled.service || :
  find -L /etc/systemd/system -maxdepth 1 -type d -exec sync {} + || :
fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi

%files
%defattr(-, root, root)
/usr/bin/*
/usr/lib/rale
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/*
%doc /usr/share/doc/rale
/usr/share/man/man*/*
/usr/share/rale
/usr/share/zsh/site-functions/*

%changelog
* %{commit_date} %{maintainer} - %{version}-%{release}
- Built from commit %{commit}.

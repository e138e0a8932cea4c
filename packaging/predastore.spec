# Wraps an installed tree. scripts/package defines the macros tree, program_version and glibc.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8

Name: predastore
Version: %{program_version}
Release: 1
Summary: S3-compatible, erasure-coded object store
License: Apache-2.0
# The bundled libraries are private, and must not satisfy the dependencies of other packages.
AutoReqProv: no
Requires: glibc >= %{glibc}
Requires(post): systemd
Recommends: ca-certificates

%description
Predastore spreads each object over several machines with Reed-Solomon coding.
This package contains the server, the administration commands and a systemd
service. The licences of the bundled libraries are in
/usr/share/doc/predastore/licences.

%install
cp -a %{tree} %{buildroot}/usr
mv %{buildroot}/usr/share/zsh/vendor-completions %{buildroot}/usr/share/zsh/site-functions
gzip -n %{buildroot}/usr/share/man/man1/*

%post
# Neither start nor restart the service: an operator upgrades one node at a time.
systemd-sysusers predastore.conf
systemd-tmpfiles --create predastore.conf
if [ -d /run/systemd/system ]; then
  /usr/lib/systemd/systemd-sysctl --prefix=/net/core/rmem_max --prefix=/net/core/wmem_max || :
  systemctl daemon-reload || :
fi

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl disable --now predastore.service || :
fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
fi

%files
%defattr(-,root,root,-)
/usr/bin/predastore
/usr/lib/predastore
/usr/lib/sysctl.d/*
/usr/lib/systemd/system/*
/usr/lib/sysusers.d/*
/usr/lib/tmpfiles.d/*
/usr/share/bash-completion/completions/*
/usr/share/doc/predastore
/usr/share/fish/vendor_completions.d/*
/usr/share/man/man1/*
/usr/share/predastore
/usr/share/zsh/site-functions/*

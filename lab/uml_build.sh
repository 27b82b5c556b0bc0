#!/bin/bash
# Builds what Debian's User Mode Linux lacks into /built. It runs in a copy of the system disk.
#
#   modules/   The family "inet" of nftables, which the guard, the lookout, security groups and OVN use, from the very
#              source of the installed kernel.
#   clock.so   See uml_clock.c.
set -eu
export DEBIAN_FRONTEND=noninteractive ARCH=um KBUILD_MODPOST_WARN=1
modules=(net/netfilter/{nf_tables,nft_fib,nft_fib_inet}.ko net/ipv4/netfilter/nft_fib_ipv4.ko net/ipv6/netfilter/nft_fib_ipv6.ko)

sed 's/^deb /deb-src /' /etc/apt/sources.list >/etc/apt/sources.list.d/source.list
apt-get update
apt-get install --yes --no-install-recommends bc bison dpkg-dev flex gcc libc6-dev make
mkdir --parents /source /built/modules
gcc -O2 -Wall -Werror -shared -fPIC -o /built/clock.so /uml_clock.c
cd /source
# Debian keeps the sources that a package names there, for as long as it has the package.
apt-get source --only-source "linux=$(dpkg-query --show --showformat='${Built-Using}' user-mode-linux | sed -E 's/.*linux \(= ([^)]+)\).*/\1/')"
cd linux-*/
linux.uml --showconfig >.config
scripts/config --enable NF_TABLES_INET --module NFT_FIB_IPV4 --module NFT_FIB_IPV6 --module NFT_FIB_INET --enable DEBUG_INFO_NONE \
  --disable DEBUG_INFO_DWARF_TOOLCHAIN_DEFAULT
make olddefconfig
make --jobs="$(nproc)" "${modules[@]}"
cp "${modules[@]}" /built/modules

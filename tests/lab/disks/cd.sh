#!/usr/bin/env bash
# Builds a CD on a node, and writes it to standard output. Its system starts with Secure Boot, and says on the console whether its UEFI
# variable and the owner's password of its TPM are new or kept.
set -e
exec 3>&1 >&2
mkdir -p /root/cd && cd /root/cd
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends busybox-static dosfstools mtools xorriso >/dev/null
kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \(linux-image.*\)/\1/p')
apt-get download -qq shim-signed grub-efi-amd64-signed "$kernel"
for file in *.deb; do dpkg -x "$file" files; done
mkdir -p system/bin system/proc system/sys system/dev system/tmp
cp /bin/busybox system/bin/
busybox unxz -c "$(find files -name 'efivarfs.ko.xz')" > system/efivarfs.ko
cat > system/init <<'END'
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev
insmod /efivarfs.ko && mount -t efivarfs variables /sys/firmware/efi/efivars
cd /sys/firmware/efi/efivars
# The first four bytes of a variable are its attributes.
secure=$(cat SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c | od -An -tu1 -j4 -N1 | tr -d ' ')
own=Cairn-3b0f0f0c-7d64-4a0e-9f5b-0c7f3a1f8e11 variable=kept
[ -e "$own" ] || { variable=new; printf '\7\0\0\0cairn' > /tmp/own; cat /tmp/own > "$own"; }
# TPM2_HierarchyChangeAuth: sets the owner's password, which works only while there is none.
exec 3<>/dev/tpm0
printf '\200\2\0\0\0\42\0\0\1\51\100\0\0\1\0\0\0\11\100\0\0\11\0\0\0\0\0\0\5cairn' >&3
answer=$(dd bs=4096 count=1 <&3 2>/dev/null | od -An -tx1 -j6 -N4 | tr -d ' ')
case $answer in 00000000) tpm=new ;; 000009a2) tpm=kept ;; *) tpm=$answer ;; esac
while :; do echo "cairn: secure boot $secure, variable $variable, tpm $tpm" > /dev/ttyS0; sleep 30; done
END
chmod 755 system/init
(cd system && find . | busybox cpio -o -H newc 2>/dev/null | gzip) > initrd
rm -f efi.img; mkfs.vfat -C efi.img 8192 >/dev/null
mmd -i efi.img ::EFI ::EFI/BOOT
mcopy -i efi.img files/usr/lib/shim/shimx64.efi.signed ::EFI/BOOT/BOOTX64.EFI
mcopy -i efi.img files/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed ::EFI/BOOT/grubx64.efi
mkdir -p cd/EFI/debian
cp efi.img initrd cd/; cp files/boot/vmlinuz-* cd/vmlinuz
printf 'linux /vmlinuz console=ttyS0 quiet\ninitrd /initrd\nboot\n' > cd/EFI/debian/grub.cfg
xorriso -as mkisofs -quiet -r -V CAIRN -e efi.img -no-emul-boot -o cairn.iso cd 2>/dev/null
cat cairn.iso >&3

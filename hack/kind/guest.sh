#!/bin/bash
# guest.sh install DISK: puts a small Linux into the first 64 MiB of a disk image. Needs dpkg, fdisk, mtools and syslinux.
# guest.sh boot DISK: runs it under QEMU's software emulation. It counts its boots in a file, prints that, and stops.
. "$(dirname "$0")/lib.sh"
disk=$(realpath "$2")

if [ "$1" = boot ]; then
  exec timeout 300 qemu-system-x86_64 -accel tcg -m 256 -nographic -nic none -no-reboot \
    -drive "file=$disk,format=raw,if=none,id=disk" -device nvme,drive=disk,serial=1
fi
mkdir -p "$LAB/guest/root" && cd "$LAB/guest"
if [ ! -f files/bin/busybox ]; then
  download='apt-get download -qq busybox-static $(apt-cache depends linux-image-cloud-amd64 | sed -n "s/.*Depends: //p")'
  # Only Debian has this kernel, which needs no initrd.
  if grep -qx ID=debian /etc/os-release; then sh -c "$download"
  else "$RUNTIME" run --rm --network=host -v "$PWD:/guest" -w /guest "$(from "$DEBIAN")" sh -c "apt-get update -qq && $download"; fi
  dpkg-deb --fsys-tarfile linux-*.deb | tar -xO --wildcards './boot/vmlinuz*' >vmlinuz
  dpkg-deb -x busybox-*.deb files
fi
cp files/bin/busybox root
printf '%s\n' '#!/busybox sh' 'echo >>/boots' 'echo "boot number $(/busybox wc -l </boots)"' '/busybox reboot -f' >root/init
chmod +x root/init
echo 'DEFAULT vmlinuz root=/dev/nvme0n1p2 rootwait rw init=/init console=ttyS0 quiet panic=-1' >syslinux.cfg
cp /usr/lib/SYSLINUX/mbr.bin system.img && truncate -s 64M system.img
sfdisk -q system.img <<<$'1MiB,31MiB,e,*\n32MiB,,83'
mformat -i system.img@@1M -T 63488 -h 64 -s 32 -H 2048 ::
mcopy -i system.img@@1M vmlinuz syslinux.cfg ::
syslinux --offset $((1 << 20)) --install system.img
mkfs.ext4 -qF -d root -E offset=$((32 << 20)) system.img 32M
dd if=system.img of="$disk" bs=1M conv=notrunc,fsync status=none

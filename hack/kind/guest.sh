#!/bin/bash
# guest.sh install DISK: puts a small Linux into the first 64 MiB of a disk image. Needs root, Debian and its package extlinux.
# guest.sh boot DISK: runs it under QEMU's software emulation. It counts its boots in a file, prints that, and stops.
. "$(dirname "$0")/lib.sh"
disk=$(realpath "$2")

if [ "$1" = boot ]; then
  exec timeout 300 qemu-system-x86_64 -accel tcg -m 256 -nographic -nic none -no-reboot \
    -drive "file=$disk,format=raw,if=none,id=disk" -device nvme,drive=disk,serial=1
fi
mkdir -p "$LAB/guest/root" && cd "$LAB/guest"
if [ ! -f files/bin/busybox ]; then
  apt-get download -qq busybox-static "$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends/ { print $2 }')"
  dpkg-deb --fsys-tarfile linux-*.deb | tar -xO --wildcards --occurrence './boot/vmlinuz*' >vmlinuz || [ -s vmlinuz ]
  dpkg-deb -x busybox-*.deb files
fi
mkfs.ext4 -qF -O ^64bit system.img 64M
mount -o loop system.img root
trap '! mountpoint -q root || umount root' EXIT
cp vmlinuz files/bin/busybox root
printf '%s\n' '#!/busybox sh' 'echo >>/boots' 'echo "boot number $(/busybox wc -l </boots)"' '/busybox reboot -f' >root/init
chmod +x root/init
echo 'DEFAULT vmlinuz root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 quiet panic=-1' >root/extlinux.conf
extlinux --install root
umount root
dd if=system.img of="$disk" bs=1M conv=notrunc,fsync status=none

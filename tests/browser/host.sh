#!/usr/bin/env bash
# Boots host number $1 for network.js: this machine's files under an overlay, with a systemd of its own.
# It runs in new namespaces, and can change neither the kernel's settings nor any file outside.
set -euo pipefail
home="$SCRATCH/host$1" root="$SCRATCH/host$1/root"
mkdir "$home"
mount -t tmpfs tmpfs "$home"
mkdir "$home"/{upper,work,root}
mount -t overlay -o "lowerdir=/,upperdir=$home/upper,workdir=$home/work" overlay "$root"
cd "$root"

rm -rf etc/systemd/system etc/firstcome var/lib/firstcome etc/resolv.conf etc/hosts
mkdir -p etc/systemd/system usr/local/bin old
echo "nameserver 10.77.0.100" >etc/resolv.conf
echo "127.0.0.1 localhost" >etc/hosts
cp "$SCRATCH/outside.pem" etc/ssl/certs/ca-certificates.crt
touch usr/local/bin/firstcome
mount --bind -o ro "$PROGRAM" usr/local/bin/firstcome
# Nothing that this machine has installed starts but the journal.
printf '[Unit]\nWants=systemd-journald.service\n' >etc/systemd/system/host.target
for target in sysinit basic; do
  rm -rf {usr/,}"lib/systemd/system/$target.target.wants"
  printf '[Unit]\nDescription=Nothing\n' >"etc/systemd/system/$target.target"
done

mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do
  touch dev/$device
  mount --bind /dev/$device dev/$device
done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . old
umount --lazy /old
exec env -i container=other setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio \
  /lib/systemd/systemd --unit=host.target

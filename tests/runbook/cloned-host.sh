# shellcheck shell=bash
# follows: cloned-host#a-host-was-cloned
# follows: cloned-host#you-wanted-a-second-host
# follows: disk-lost#join-the-shop
# follows: cloned-host#you-wanted-to-move-the-shop
# A real node listens on all addresses, so the settings of its copy need no change.
clone() {
  stop 1
  cp -a h1 h2
  sed -i "s|$ROOT/h1|$ROOT/h2|; /^node.listen/s/$(address 1):/$(address 2):/" h2/cluster.toml
  start 1
  ready 1
  start 2
}

found
clone
at 2

# before: sudo systemctl disable
prints not_ready firstcome health

# before: sudo firstcome cluster invite
at 1

# before: sudo firstcome join
at 2

# before: sudo systemctl disable
has_order "$ORDER" 2
finish
rm -r h1 h2 ./*.session
found
clone
HOST=2 await prints 'alarm cloned' with_key doctor
at 1

# before: sudo systemctl restart
sed -i "/{ name/s/$(address 1):/$(address 2):/g" h2/cluster.toml
at 2

# afterwards
log_in
buy bob

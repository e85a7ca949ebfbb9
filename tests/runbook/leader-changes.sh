# shellcheck shell=bash
three_hosts
# With this limit, any disk is slow once it has been written to.
restart 3 --set disk.slow=0s
write_and_look() {
  staff order create --product "$PRODUCT" --for-subject "buyer$RANDOM"
  staff alarm list
}
await prints 'alarm slow_disk' write_and_look
at 3

# before: sudo systemctl start
configure_as_shown 3 1

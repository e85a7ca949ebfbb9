# shellcheck shell=bash
three_hosts
# Only a node outside production can shift its clock.
restart 3 --set node.production=false --clock-offset-ms=3600000

# before: sudo firstcome doctor
buy bob

# before: sudo firstcome doctor
prints 'the clock of member 3 differs' staff cluster transfer-leader --to n3
restart 3

# before: sudo firstcome doctor
stop 1 2 3
for host in 1 2 3; do start "$host" --set node.production=false --test-clock; done
await staff clock advance 1h --key-file h1/master.key
stop 1 2 3
for host in 1 2 3; do start "$host"; done
log_in
alarm test_clock

# afterwards
if prints 'alarm test_clock' staff alarm list; then false; fi

# shellcheck shell=bash
three_hosts
await staff node drain n1 --dry-run

# before: firstcome health
await prints 'leader n[23]' staff cluster status
prints 'would leave no majority' staff node drain n2 --yes
buy bob

# before: sudo firstcome doctor
# The restart has ended the drain.

# before: sudo firstcome doctor
await staff node drain n1 --yes

# afterwards
await prints '^no alarms' staff doctor
await staff cluster demote n3 --yes
await staff cluster remove n3 --yes
for change in 'drain member 1' 'undrain member 1' 'demote member 3' 'remove member 3'; do
  await prints " $change" staff audit list
done

# shellcheck shell=bash
# follows: restore#go-back-to-before-a-mistake
# follows: restore#join-the-other-hosts
three_hosts
configure 2 'backup.archive_dir = "{dir}/backups/archive"' 'backup.archive_every = "1s"'
restart 2
await staff backup save h2/backups/hourly.backup --url "$(api 2)"
LATER=$(buy bob)
staff sale close "$SALE"
WRONG=$(staff audit list | awk '/SaleClose/ { print $2 }')
means BACKUP hourly.backup
means 5119 $((WRONG - 1))
await with_key backup verify h2/backups/hourly.backup --archive h2/backups/archive --to-revision "$WRONG"
at 2

# before: sudo firstcome init
for host in 1 3; do
  stop "$host"
  mkdir "h$host/data/old"
  mv "h$host/data/n$host" "h$host/data/old"
done

# before: sudo firstcome join
at 1

# before: sudo firstcome doctor
at 3
as_root join

# afterwards
grep "$LATER" after.csv
diff before.csv after.csv
log_in
reopen

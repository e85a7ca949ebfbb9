# shellcheck shell=bash
# The page shows each step on one host, and this script does it on the others.

# deliver FILES HOST: installs FILES.pem and FILES.key.
deliver() { install -m 600 "$1.pem" "h$2/node.pem" && install -m 600 "$1.key" "h$2/node.key"; }
reload() { await staff certs reload; }

three_hosts

# before: sudo systemctl restart
for host in 1 2 3; do configure_as_shown "$host" 1; done
for host in 2 3; do
  firstcome certs issue --node "$host"
  deliver "certs/node-$host" "$host"
  cp certs/ca.pem "h$host"
done

# before: sudo firstcome certs status
for host in 2 3; do restart "$host"; done
for host in 1 2 3; do
  sed -i /^tls.accept_master_key/d "h$host/cluster.toml"
  restart "$host"
done

# before: sudo firstcome doctor
deliver certs/node-1 2
at 2

# before: firstcome certs issue --dir new
# n1 is left out.
cp both.pem h3/ca.pem
reload

# before: sudo install --owner=firstcome --mode=600 new/ca.pem
cp both.pem h1/ca.pem
for host in 1 3; do
  firstcome certs issue --dir new --node "$host"
  deliver "new/node-$host" "$host"
done
reload

# before: sudo firstcome doctor
for host in 1 3; do cp new/ca.pem "h$host"; done
reload
test "$(staff certs status | grep -c ' ca ')" = 3

# before: sudo systemctl stop
at 3

# before: firstcome cluster remove
at 2
await staff cluster remove n3 --dry-run

# before: sudo systemctl start
at 3

# before: firstcome cluster add
await prints not_ready firstcome health
at 2

# before: firstcome cluster promote
ready 3
await staff cluster promote n3 --dry-run

# afterwards
has_order "$ORDER" 3
await prints 'reload certificates' staff audit list
await prints 'promote member 4' staff audit list
await staff audit verify

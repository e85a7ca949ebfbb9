# shellcheck shell=bash
# Three hosts on a bridge, without addresses. Runs the function $1 in private namespaces: see hosts.rs.
set -eE
trap 'echo "failed: $BASH_COMMAND"; tail -n 5 n?.log' ERR
mount -t tmpfs tmpfs /run
ip link set lo up
ip link add switch up type bridge
ip address add 10.77.0.100/24 dev switch
ip address add fd77::100/64 dev switch nodad
for n in 1 2 3; do
  ip netns add ha$n
  ip link add port$n up master switch type veth peer name eth0 netns ha$n
  ip -n ha$n link set lo up
  ip -n ha$n link set eth0 up
done

await() {
  local deadline=$((SECONDS + 60))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || "$@"
    sleep 0.1
  done
}

init() { firstcome init --url shop.example --set beacon.relays= "$@" >/dev/null; }

# serve N: what the service file runs on that host.
serve() {
  # shellcheck disable=SC2046 # The line has several words.
  ip netns exec "ha$1" $(sed -n "s/%i/n$1/; s/^ExecStart=//p" firstcome@.service) "${@:2}" 2>"n$1.log"
}

ready() { await firstcome health --ca certs/ca.pem --url "https://$1:7400"; }

# Both listeners of n1 wait, only the peers' of n2, and n3's until its IPv6 address is confirmed.
late_addresses() {
  init --hosts 10.77.0.1,10.77.0.2,fd77::3
  serve 1 &
  serve 2 --listen 0.0.0.0:7400 &
  serve 3 &
  for n in 1 2 3; do await grep -q 'waiting for the network' n$n.log; done
  for n in 1 2 3; do
    ip -n ha$n address add 10.77.0.$n/24 dev eth0
    ip -n ha$n address add fd77::$n/64 dev eth0
  done
  for host in 10.77.0.1 10.77.0.2 '[fd77::3]'; do ready "$host"; done
}

foreign_address() {
  init --hosts 10.77.0.1,10.77.0.2,10.77.0.3
  serve 1 && code=0 || code=$?
  test "$code" = 75
  tail -n 1 n1.log | grep 'NAT, set node.listen.api = .*0.0.0.0:7400.*node.listen.peer = .*0.0.0.0:7410'
}

names() {
  printf '%s\n' 'fd77::1 a.test' 'fd77::2 b.test' '10.77.0.3 c.test' >hosts
  mount --bind hosts /etc/hosts
  init --hosts a.test,b.test,c.test --proxy-address fd77::100
  for n in 1 2 3; do
    ip -n ha$n address add 10.77.0.$n/24 dev eth0
    ip -n ha$n address add fd77::$n/64 dev eth0 nodad
    ip netns exec ha$n sh -c 'echo 1 >/proc/sys/net/ipv6/bindv6only'
    serve $n &
  done
  for host in a.test b.test c.test; do ready $host; done
}

"$1"

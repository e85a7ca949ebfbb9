#!/usr/bin/env python3
"""The Kubernetes manifests and the commands of deploy/README.md, under Kubernetes' real controllers.

    sudo tests/containers/kubernetes.py PROGRAM PREVIOUS_PROGRAM PREVIOUS_COMMIT [trial | production | unfinalized]

Needs etcd, kube-apiserver, kube-controller-manager and kubectl. All of it runs in private namespaces.
"""
import contextlib
import json
import os
import re
import shutil
import signal
import sys
import tarfile
import tempfile
import time
from pathlib import Path

from common import ROOT, enter_namespaces, manual, run_cases, shell, until
from control_plane import ControlPlane
from kubelet import Kubelet
from traffic import Buyer, start_ingress

PROGRAM, PREVIOUS = (os.path.realpath(it) for it in sys.argv[1:3])
PREVIOUS_COMMIT = sys.argv[3]
# Each release adds a fixture, so the last one has the previous release's feature level.
FLOOR = max(int(it.name.removeprefix("level-")) for it in ROOT.glob("tests/fixtures/level-[0-9]*") if it.name[6:].isdigit())
WAIT_MAX_SECONDS = 5
ROLLED_OUT = "kubectl rollout status statefulset/firstcome"


class Shop:
    def __init__(self, here):
        self.here = here
        shell("ip link add switch up type bridge && ip address add 10.77.0.1/24 dev switch")
        self.control = ControlPlane(here)
        images = {"firstcome": self.image("new", PROGRAM), "firstcome:previous": self.image("old", PREVIOUS)}
        (here / "pods").mkdir()
        self.kubelet = Kubelet(self.control, here / "pods", images)

        (here / "bin").mkdir()
        (here / "bin/kubectl").symlink_to(ROOT / "tests/containers/kubectl.py")
        (here / "bin/firstcome").symlink_to(PROGRAM)
        (here / "deploy").symlink_to(ROOT / "deploy")
        self.variables = {
            "PATH": f"{here}/bin:{os.path.dirname(sys.executable)}:{os.environ['PATH']}",
            "HOME": str(here),
            "KUBECONFIG": str(self.control.config),
            "REAL_KUBECTL": shutil.which("kubectl"),
            "PODS": str(here / "pods"),
        }
        self.run(manual("Kubernetes")[0])

    def image(self, name, program):
        root = self.here / name
        shell(f"{ROOT}/deploy/rootfs.sh {program} {root} && cd {root} && mkdir proc dev && touch dev/null dev/urandom etc/hosts")
        return root

    def run(self, script):
        return shell(script, cwd=self.here, env=self.variables, input="")

    def admin(self, script):
        """Runs commands with the master key at the service, as on a trial shop."""
        urls = ",".join(f"http://{address}:8080" for address in sorted(self.kubelet.ready_addresses))
        return self.run(f"export FIRSTCOME_URL={urls} FIRSTCOME_MASTER_KEY_FILE=master.key\n{script}")

    def voters(self):
        members = json.loads(self.admin("firstcome cluster status --json"))["members"]
        return {it["name"]: it["id"] for it in members if it["role"] == "voter" and it["reachable"]}

    def until_whole(self, count):
        until(f"{count} ready voters", lambda: len(self.kubelet.ready_addresses) == count == len(self.voters()))

    def lose_volume(self, name):
        """Kills a pod's container, and empties its volume before the kubelet starts it again."""
        pod = self.kubelet.pod(name)
        pod.process.send_signal(signal.SIGSTOP)
        shutil.rmtree(pod.volumes["data"] / "data")
        pod.process.kill()

    @contextlib.contextmanager
    def buying(self, notes):
        """Has a buyer order meanwhile. No order may be lost or doubled, and none may take long."""
        product = self.admin("firstcome product create -q --name Lamp --price 10EUR --stock 5000 --no-shipping").strip()
        sale = self.admin(f"firstcome sale create -q --product {product} --title Spring --units 5000").strip()
        buyer = Buyer(self.kubelet, sale, self.admin("firstcome token --role customer --count 5000").split())
        until("the first order", lambda: buyer.orders)
        yield
        buyer.stop()
        stored = re.findall(r"ord_\w+", self.admin(f"firstcome export orders --sale {sale}"))
        assert sorted(set(stored)) == sorted(buyer.orders), (len(set(stored)), len(buyer.orders))
        assert buyer.longest_wait <= WAIT_MAX_SECONDS, f"a buyer waited for {buyer.longest_wait:.1f} s"
        notes.append(f"{len(buyer.orders)} orders, longest wait {buyer.longest_wait:.1f} s")

    def assert_no_new_shop(self, empty):
        """Empties these pods at once, and checks for 15 seconds that they wait."""
        pods = [self.kubelet.pod(name) for name in empty]
        for pod in pods:
            pod.process.send_signal(signal.SIGSTOP)
        for name in empty:
            self.lose_volume(name)
        until("they run again", lambda: all("empty data directory" in it.log.read_text().splitlines()[-1] for it in pods))
        running = [pod.process for pod in pods]
        end = time.monotonic() + 15
        while time.monotonic() < end:
            assert not any((pod.volumes["data"] / "data/node.json").exists() for pod in pods), "a pod has an identity"
            assert all(process.poll() is None for process in running), "a pod has exited"
            time.sleep(0.2)

    def remove(self):
        self.run("kubectl delete --ignore-not-found statefulset/firstcome && kubectl delete pvc --selector app=firstcome")

    def show_logs(self):
        print(self.run("kubectl get pods,pvc"))
        for pod in list(self.kubelet.pods.values())[-6:]:
            lines = [line[:400] for line in pod.log.read_text().splitlines()[-12:]]
            print(f"--- {pod.folder.name}, exits {pod.exits}", *lines, sep="\n")


def with_buyer(case):
    def run(shop):
        notes = []
        with shop.buying(notes):
            case(shop)
        return notes[0]

    run.__name__ = case.__name__
    return run


def write_previous_manifest(shop):
    manifest = shell(f"git -c safe.directory='*' show {PREVIOUS_COMMIT}:deploy/kubernetes/firstcome.yaml", cwd=ROOT)
    (shop.here / "previous.yaml").write_text(manifest.replace("image: firstcome", "image: firstcome:previous"))


def feature_level(shop):
    return json.loads(shop.admin("firstcome upgrade status --json"))["feature_level"]


def the_previous_release_forms_a_shop(shop):
    write_previous_manifest(shop)
    shop.run(f"kubectl apply -f previous.yaml && {ROLLED_OUT}")
    shop.until_whole(3)


@with_buyer
def the_new_manifest_is_applied_over_it_and_finalized(shop):
    shop.run(manual("A trial shop")[0])
    shop.until_whole(3)
    level = feature_level(shop)
    shop.admin("firstcome upgrade finalize --yes")
    assert feature_level(shop) > level


@with_buyer
def each_pod_heals_after_the_loss_of_its_volume(shop):
    for name in ["firstcome-0", "firstcome-1", "firstcome-2"]:
        old_id = shop.voters()[name]
        if name == "firstcome-2":
            shop.run(manual("An empty volume")[0])
        else:
            shop.lose_volume(name)
        until(f"{name} is a voter again", lambda name=name, old_id=old_id: shop.voters()[name] > old_id)
        shop.until_whole(3)


@with_buyer
def a_rollout_waits_for_a_pod_that_repairs_itself(shop):
    old_id = shop.voters()["firstcome-0"]
    shop.lose_volume("firstcome-0")
    shop.run(f"kubectl rollout restart statefulset/firstcome && {ROLLED_OUT}")
    shop.until_whole(3)
    assert shop.voters()["firstcome-0"] > old_id


@with_buyer
def it_grows_to_five_pods_and_back(shop):
    grow, shrink = manual("Five pods")
    shop.run(grow)
    assert len(shop.voters()) == 5, "the new pods are ready only as voters"
    shop.admin(shrink)
    shop.until_whole(3)


def three_empty_pods_beside_two_form_no_shop(shop):
    shop.run(manual("Five pods")[0])
    shop.until_whole(5)
    shop.assert_no_new_shop(["firstcome-0", "firstcome-1", "firstcome-2"])


def the_production_manifest_forms_a_shop_behind_its_ingress(shop):
    shop.remove()
    shop.run("""
        new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
        $new -subj /CN=ca -keyout ca.key -out ca.pem
        $new -subj /CN=shop.example -CA ca.pem -CAkey ca.key -keyout tls.key -out tls.crt \\
          -addext basicConstraints=CA:false -addext subjectAltName=DNS:shop.example
        echo '127.0.0.1 localhost shop.example' >hosts && mount --bind hosts /etc/hosts
        echo 'correct horse battery' >password
    """)
    shop.variables |= {"FIRSTCOME_CA": "ca.pem", "CURL_CA_BUNDLE": "ca.pem"}
    start_ingress(shop.kubelet, shop.here / "tls.crt", shop.here / "tls.key")
    apply, log_in = manual("A real shop")
    link = re.search(r'"(https://shop.example/setup\?token=([^"]+))"', shop.run(apply))
    until("three pods are ready", lambda: len(shop.kubelet.ready_addresses) == 3)
    assert "<form" in shop.run(f"curl -fsS '{link[1]}'")
    admin = {"token": link[2], "email": "ann@example.com", "name": "Ann", "phone": "01012345678", "password": "correct horse battery"}
    shop.run(f"curl -fsS https://shop.example/v1/auth/setup --json '{json.dumps(admin)}'")
    assert "tolerates 1" in shop.run(with_password(log_in))


def with_password(script):
    return script.replace("firstcome login", "firstcome login --password-file password")


def an_order_is_paid_through_the_ingress(shop):
    shop.order = shop.run("""
        firstcome shop set 'payment_instructions=Pay to our account.' >/dev/null
        product=$(firstcome product create -q --name Lamp --price 10EUR --stock 5 --no-shipping)
        sale=$(firstcome sale create -q --product $product --title Spring --units 5)
        firstcome order create -q --sale $sale
    """).strip()
    shop.run(f"firstcome order transfer {shop.order} --amount 10")
    assert json.loads(shop.run(f"firstcome order show {shop.order} --json"))["status"] == "paid"


def nobody_but_the_proxies_reaches_a_pod(shop):
    pod = shop.kubelet.pod("firstcome-0")
    shop.run(f"ip address add 192.0.2.1/32 dev switch && ip -n pod{pod.number} route add default via 10.77.0.1")
    refusal = json.loads(shop.run(f"curl -sS --interface 192.0.2.1 http://{pod.address}:8080/v1/time"))
    assert refusal["status"] == 403 and "192.0.2.1" in refusal["detail"], refusal
    shop.run(f"curl -fsS --interface 192.0.2.1 http://{pod.address}:8081/readyz")


def a_backup_is_restored_into_new_pods(shop):
    shop.run(manual("Restore a backup")[0])
    shop.run("kubectl exec -i firstcome-0 -- firstcome backup verify - <shop.backup")
    restore_and_reopen(shop)


def restore_and_reopen(shop):
    restore, reopen = manual("Restore a backup")[2:]
    shop.run(restore)
    until("three pods are ready", lambda: len(shop.kubelet.ready_addresses) == 3)
    assert "The shop is open" in shop.run(with_password(reopen))
    assert json.loads(shop.run(f"firstcome order show {shop.order} --json"))["status"] == "paid"
    assert "tolerates 1" in shop.run("firstcome cluster status")


def two_empty_pods_beside_a_survivor_form_no_shop(shop):
    shop.assert_no_new_shop(["firstcome-0", "firstcome-1"])


def the_shop_is_restored_from_that_survivor(shop):
    shop.run(manual("Restore a backup")[1])
    restore_and_reopen(shop)


def the_previous_release_runs_a_shop_that_it_has_not_finalized(shop):
    """Restores a backup of the release before it, which keeps its feature level."""
    shop.remove()
    with tarfile.open(ROOT / f"tests/fixtures/level-{FLOOR - 1}/shop.tar.gz") as fixture:
        for name, target in [("master.key", "master.key"), ("empty.backup", "shop.backup")]:
            [member] = [it for it in fixture if Path(it.name).name == name]
            (shop.here / target).write_bytes(fixture.extractfile(member).read())
    write_previous_manifest(shop)
    shop.run("""
        kubectl delete secret firstcome-master-key
        kubectl create secret generic firstcome-master-key --from-file=master.key
        kubectl apply -f previous.yaml
    """)
    shop.run(manual("Restore a backup")[2])
    shop.until_whole(3)
    shop.admin("firstcome reopen --yes")
    assert feature_level(shop) == FLOOR - 1


@with_buyer
def a_rollout_raises_it_to_the_floor(shop):
    shop.run(manual("A trial shop")[0])
    shop.until_whole(3)
    assert feature_level(shop) == FLOOR


CASES = {
    "trial": [
        the_previous_release_forms_a_shop,
        the_new_manifest_is_applied_over_it_and_finalized,
        each_pod_heals_after_the_loss_of_its_volume,
        a_rollout_waits_for_a_pod_that_repairs_itself,
        it_grows_to_five_pods_and_back,
        three_empty_pods_beside_two_form_no_shop,
    ],
    "production": [
        the_production_manifest_forms_a_shop_behind_its_ingress,
        an_order_is_paid_through_the_ingress,
        nobody_but_the_proxies_reaches_a_pod,
        a_backup_is_restored_into_new_pods,
        two_empty_pods_beside_a_survivor_form_no_shop,
        the_shop_is_restored_from_that_survivor,
    ],
    "unfinalized": [
        the_previous_release_runs_a_shop_that_it_has_not_finalized,
        a_rollout_raises_it_to_the_floor,
    ],
}


def main():
    enter_namespaces()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        shop = Shop(Path(folder))
        cases = [case for group in sys.argv[4:] or CASES for case in CASES[group]]
        code = run_cases(cases, shop, shop.show_logs)
    # The end of the first process ends all others in its namespace.
    os._exit(code)


if __name__ == "__main__":
    main()

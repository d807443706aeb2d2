"""A Kubernetes cluster of one node in a sandbox."""

import json
import secrets

from support.wait import wait_until
from trials.containers.sandbox import Sandbox

ADDRESS = "10.244.0.1"
PAUSE_IMAGE = "localhost/pause:1"
# A released volume is not used again.
VOLUMES = 12

CONTAINERD = f"""
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE_IMAGE}"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {{ bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni" }}
"""

IPAM = {"type": "host-local", "subnet": "10.244.0.0/24"}
CNI = {"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "ipam": IPAM}]}

KUBELET = f"""
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {{ KubeletInUserNamespace: true }}
authentication: {{ anonymous: {{ enabled: true }}, webhook: {{ enabled: false }} }}
authorization: {{ mode: AlwaysAllow }}
cgroupDriver: cgroupfs
failSwapOn: false
makeIPTablesUtilChains: false
resolvConf: ""
clusterDNS: [{ADDRESS}]
clusterDomain: cluster.local
volumePluginDir: /var/lib/volume-plugins
# The machine's disk may be nearly full, and the images cannot be pulled again.
imageGCHighThresholdPercent: 100
evictionHard: {{ memory.available: 1Mi }}
"""

KUBECONFIG = """
apiVersion: v1
kind: Config
current-context: test
contexts: [{{ name: test, context: {{ cluster: test, user: test }} }}]
clusters: [{{ name: test, cluster: {{ server: "https://127.0.0.1:6443", insecure-skip-tls-verify: true }} }}]
users: [{{ name: test, user: {{ token: "{token}" }} }}]
"""

COREFILE = """
. {
  kubernetes cluster.local {
    kubeconfig kubeconfig test
  }
}
"""

# Unlike `hostPath`, a `local` volume follows `fsGroup`.
VOLUME = """
---
apiVersion: v1
kind: PersistentVolume
metadata: {{ name: volume-{number} }}
spec:
  capacity: {{ storage: 10Gi }}
  accessModes: [ReadWriteOnce]
  local: {{ path: /var/lib/volumes/{number} }}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{{ matchExpressions: [{{ key: kubernetes.io/hostname, operator: Exists }}] }}]
"""


def start(box: Sandbox) -> None:
    """Returns when pods can run with the images of `images.tar` in the sandbox's directory."""
    assert box.root != 0, "as the machine's root, the kubelet would change settings of the kernel"
    token = secrets.token_hex()
    box.environment["KUBECONFIG"] = str(box.directory / "kubeconfig")
    box.write("kubeconfig", KUBECONFIG.format(token=token))
    box.write("tokens.csv", f"{token},test,test,system:masters\n")
    box.write("containerd.toml", CONTAINERD)
    box.write("own/etc/cni/pods.conflist", json.dumps(CNI))
    box.write("kubelet.yaml", KUBELET)
    box.write("Corefile", COREFILE)
    box.write("volumes.yaml", "".join(VOLUME.format(number=number + 1) for number in range(VOLUMES)))
    # Without an address of its own, the bridge would change it when pods come and go.
    box.run(f"""
        hostname node
        ip link add cni0 address 02:00:00:00:00:01 type bridge
        ip address add {ADDRESS}/24 dev cni0
        ip link set cni0 up
        openssl genrsa -out accounts.key 2048
        mkdir -p /var/lib/volumes/{{1..{VOLUMES}}}
    """)

    def wait_for(command: str) -> None:
        wait_until(f"{command} succeeds", lambda: box.run(f"if {command} > /dev/null; then echo yes; else sleep 1; fi"))

    box.start("etcd --data-dir /run/etcd")
    box.start("containerd --config containerd.toml")
    box.start(f"""kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address {ADDRESS}
        --token-auth-file tokens.csv --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer test
        --service-account-key-file accounts.key --service-account-signing-key-file accounts.key
        --kubelet-preferred-address-types InternalIP""")
    wait_for("ctr version")
    box.run("ctr -n k8s.io images import images.tar; rm images.tar")
    wait_for("kubectl get --raw /readyz")
    alone = "--kubeconfig kubeconfig --leader-elect=false --secure-port 0"
    box.start(f"""kube-controller-manager {alone} --flex-volume-plugin-dir /var/lib/volume-plugins
        --root-ca-file /run/kubernetes/apiserver.crt""")
    box.start(f"kube-scheduler {alone}")
    box.start(f"kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip {ADDRESS}")
    box.start("coredns")
    wait_for("kubectl wait --for condition=Ready node/node")
    wait_for("kubectl get serviceaccount default")
    box.run("kubectl create -f volumes.yaml")

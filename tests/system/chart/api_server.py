"""Installs and upgrades the chart on a private Kubernetes API server that enforces the level "restricted".

That level refuses only pods, and merely warns about their templates. There are no controllers or nodes here, so this
test creates a pod from each template, and marks the hook jobs as complete. No container runs.
"""

import json
import secrets
import ssl
import tempfile
import time
from http.client import HTTPSConnection
from pathlib import Path

import support
from serving import wait_until
from support import CHART, MINIMAL, PATIENCE, Object, background, parse, pod_templates, render, run

LAST_RELEASE = Path("tests/compat/releases.txt").read_text().splitlines()[-1].split()[0]
# The kinds of the Prometheus operator and cert-manager are not installed.
NO_OPERATORS: Object = {"monitoring": {"enabled": False}, "tls": {"secret": "razz-tls"}}
VIOLATIONS: list[Object] = [
    {"securityContext": {"allowPrivilegeEscalation": True}},
    {"podSecurityContext": {"runAsUser": 0}},
]
TOKEN = secrets.token_hex()


class Cluster:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.ca = folder / "apiserver.crt"

    def call(self, method: str, path: str, body: Object | None = None) -> tuple[int, str]:
        context = ssl.create_default_context(cafile=self.ca)
        connection = HTTPSConnection("127.0.0.1", 6443, timeout=PATIENCE, context=context)
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": kind}
        connection.request(method, f"{path}?fieldValidation=Strict", json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        return response.status, response.read().decode()

    def expect(self, method: str, path: str, body: Object | None = None) -> Object:
        status, text = self.call(method, path, body)
        assert status < 300, (path, text)
        return json.loads(text)

    def is_ready(self) -> bool:
        try:
            return self.call("GET", "/readyz")[0] == 200
        except OSError:
            return False

    def create_namespace(self, name: str) -> None:
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.expect("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        self.expect("POST", f"/api/v1/namespaces/{name}/serviceaccounts", {"metadata": {"name": "default"}})

    def create_pod(self, namespace: str, name: str, template: Object) -> tuple[int, str]:
        pod = template | {"metadata": template["metadata"] | {"generateName": f"{name}-"}}
        return self.call("POST", f"/api/v1/namespaces/{namespace}/pods", pod)

    def admit(self, namespace: str, objects: list[Object]) -> list[str]:
        templates = pod_templates(objects)
        for name, template in templates.items():
            status, text = self.create_pod(namespace, name, template)
            assert status == 201, text
        return list(templates)

    def complete_jobs(self, namespace: str) -> list[str]:
        path, now = f"/apis/batch/v1/namespaces/{namespace}/jobs", time.strftime("%FT%TZ", time.gmtime())
        jobs = [job | {"kind": "Job"} for job in self.expect("GET", path)["items"] if not job["status"]]
        conditions = [{"type": kind, "status": "True"} for kind in ("SuccessCriteriaMet", "Complete")]
        status = {"startTime": now, "completionTime": now, "succeeded": 1, "conditions": conditions}
        names = self.admit(namespace, jobs)
        for name in names:
            self.expect("PATCH", f"{path}/{name}/status", {"status": status})
        return names

    def deploy(self, namespace: str, chart: Path, values: Object, *options: str) -> list[str]:
        """Installs or upgrades the release, and returns the names of the templates whose pods were admitted."""
        file, log, admitted = self.folder / "values.json", self.folder / "helm.log", []
        file.write_text(json.dumps(values))
        server = ["--kube-apiserver=https://127.0.0.1:6443", f"--kube-ca-file={self.ca}", f"--kube-token={TOKEN}"]
        helm, home = ["helm", *server, "--namespace", namespace], str(self.folder)
        with background(log, *helm, "upgrade", "--install", "razz", chart, "-f", file, *options, HOME=home) as process:
            while process.poll() is None:
                admitted += self.complete_jobs(namespace)
                time.sleep(0.3)
            assert process.returncode == 0 and "Warning" not in log.read_text()
        return admitted + self.admit(namespace, parse(run(*helm, "get", "manifest", "razz", HOME=home)))


def check_installation(cluster: Cluster) -> None:
    named = {"metadata": {"name": "poker"}}
    cluster.expect("POST", "/apis/scheduling.k8s.io/v1/priorityclasses", named | {"value": 1})
    cluster.expect("POST", "/apis/node.k8s.io/v1/runtimeclasses", named | {"handler": "runc"})
    everything = support.all_values() | NO_OPERATORS
    ipv6 = {"service": {"ipFamilies": ["IPv6"]}, "access": {"trustCallers": True}, "database": {"sslmode": "disable"}}
    cases = [("minimal", MINIMAL, ["IPv4"]), ("ipv6", MINIMAL | ipv6, ["IPv6"]), ("all", everything, ["IPv4", "IPv6"])]
    cases.append(("hold", everything | {"hold": True, "replicas": 0}, ["IPv4", "IPv6"]))
    for namespace, values, families in cases:
        cluster.create_namespace(namespace)
        cluster.deploy(namespace, CHART, values)
        admitted = cluster.deploy(namespace, CHART, values)
        assert sorted(admitted) == sorted(pod_templates(render(values))), admitted
        for service in cluster.expect("GET", f"/api/v1/namespaces/{namespace}/services")["items"]:
            assert service["spec"]["ipFamilies"] == families, service
        print(f"ok: {namespace}: admitted the pods of {', '.join(admitted)}")
    for violation in VIOLATIONS:
        for name, template in pod_templates(render(everything | {"serviceAccount": {}} | violation)).items():
            status, text = cluster.create_pod("all", name, template)
            assert status == 403 and "violates PodSecurity" in text, (name, violation, text)
        print(f"ok: every pod is refused with {violation}")


def check_upgrade(cluster: Cluster, release: str) -> None:
    archive, namespace = cluster.folder / "release.tar", f"from-{release}"
    run("git", "archive", "--output", archive, "--prefix", f"{release}/", release, "deploy")
    run("tar", "-xf", archive, "-C", cluster.folder)
    old = cluster.folder / release / "deploy/helm/razz-dealer"
    kept = support.all_values(old)
    render(kept)
    values = kept | NO_OPERATORS
    cluster.create_namespace(namespace)
    cluster.deploy(namespace, old, values)
    reused = cluster.deploy(namespace, CHART, {}, "--reuse-values")
    assert "razz-finish" in reused and reused == cluster.deploy(namespace, CHART, values), reused
    print(f"ok: upgraded from {release} with --reuse-values, and with its values file")


def main(folder: Path) -> None:
    key, etcd = folder / "accounts.key", "http://127.0.0.1:2379"
    run("openssl", "genrsa", "-out", key, "2048")
    (folder / "tokens.csv").write_text(f"{TOKEN},admin,admin,system:masters\n")
    etcd_options = [f"--data-dir={folder}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}"]
    options = [
        f"--etcd-servers={etcd}",
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        f"--cert-dir={folder}",
        f"--token-auth-file={folder}/tokens.csv",
        f"--service-account-key-file={key}",
        f"--service-account-signing-key-file={key}",
        "--service-account-issuer=https://127.0.0.1:6443",
        "--service-cluster-ip-range=10.96.0.0/24,fd00:96::/112",
    ]
    with (
        background(folder / "etcd.log", "etcd", *etcd_options),
        background(folder / "apiserver.log", "kube-apiserver", *options) as server,
    ):
        cluster = Cluster(folder)
        wait_until(cluster.is_ready, process=server, pause=0.2)
        check_installation(cluster)
        check_upgrade(cluster, LAST_RELEASE)


support.start_loopback()
with tempfile.TemporaryDirectory() as scratch:
    main(Path(scratch))

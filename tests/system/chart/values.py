"""Values reach every pod, have defaults without values.yaml, and are refused if they contradict each other."""

import json
import shutil
import tempfile
from pathlib import Path

import yaml
from support import CHART, MINIMAL, Object, all_values, attempt, parse, pod_templates, render

AUDIT: Object = {"audit": {"enabled": True, "volumeClaim": "state"}}
HOLD: Object = {"replicas": 0, "hold": True}
REMOVED = {"voidDealtBefore": "2025-01-31T19:30:00Z", "stopPlay": "restore-1", "restoreTokenKeys": "own"}
PROVIDER: Object = {"access": {"tokenKeysUrl": "https://id.example/keys"}}
POD_FIELDS = [
    "nodeSelector", "tolerations", "affinity", "topologySpreadConstraints", "priorityClassName", "runtimeClassName",
    "schedulerName", "dnsPolicy", "dnsConfig", "hostAliases",
]  # fmt: skip
REFUSED: list[tuple[Object, str]] = [
    ({"database": {"sslmode": "verify"}}, "verify-full"),
    ({"database": {"sslmode": "verify-ca", "ca": ""}}, "needs a secret"),
    ({"plainHttp": False}, "set plainHttp: true"),
    (PROVIDER, "Set settings.RAZZ_TOKEN_ISSUER"),
    (PROVIDER | {"settings": {"RAZZ_TOKEN_ISSUER": ""}}, "Set settings.RAZZ_TOKEN_ISSUER"),
    ({"image": {"repository": "razz", "digest": "0123"}}, "sha256"),
    ({"trustedCa": {"secret": "a", "configMap": "b"}}, "set either"),
    ({"listenAddress": "0.0.0.0", "service": {"ipFamilies": ["IPv6"]}}, "Remove listenAddress"),
    ({"preStopSeconds": 30}, "must be greater"),
    ({"podDisruptionBudget": {"minAvailable": 1, "maxUnavailable": 1}}, "set either"),
    ({"extraEnv": [{"name": "PGAPPNAME", "value": "x"}]}, "the chart controls"),
    *(({name: value}, "A restore now uses hold=true") for name, value in REMOVED.items()),
    ({"hold": True}, "set hold=false to start the dealers"),
    ({"hold": True, "autoscaling": {"enabled": True}}, "it needs replicas=0"),
    (HOLD | {"hold": "false"}, "want boolean"),
    ({"resourceAttributes": {"a=b": "c"}}, "does not match"),
    ({"resourceAttributes": {"service.instance.id": "one"}}, "the name of each pod"),
]


def check_every_pod(values: Object, count: int) -> None:
    objects = render(values)
    for item in objects:
        if item["kind"] != "ConfigMap":
            assert values["commonLabels"].items() <= item["metadata"]["labels"].items(), item
            assert values["commonAnnotations"].items() <= item["metadata"]["annotations"].items(), item
    accounts = [item["metadata"]["name"] for item in objects if item["kind"] == "ServiceAccount"]
    pods = pod_templates(objects)
    assert len(pods) == count, list(pods)
    for name, pod in pods.items():
        spec, main = pod["spec"], pod["spec"]["containers"][0]
        assert values["podLabels"].items() <= pod["metadata"]["labels"].items(), name
        assert values["podAnnotations"].items() <= pod["metadata"]["annotations"].items(), name
        assert values["podSecurityContext"].items() < spec["securityContext"].items(), name
        assert spec["imagePullSecrets"] == values["image"]["pullSecrets"], name
        assert spec["serviceAccountName"] in accounts, name
        for field in POD_FIELDS:
            assert spec[field] == values[field], (name, field)
        for field in ("env", "envFrom", "volumes", "volumeMounts", "initContainers"):
            assert values[f"extra{field[0].upper()}{field[1:]}"][0] in (spec | main)[field], (name, field)
        for container in [main, *spec["initContainers"][1:]]:
            assert container["image"].endswith("@" + values["image"]["digest"]), name
            assert container["imagePullPolicy"] == "Always", name
            assert values["securityContext"].items() < container["securityContext"].items(), name


def check_overrides() -> None:
    ids = dict.fromkeys(["runAsUser", "runAsGroup", "fsGroup"])
    values = {"podSecurityContext": ids, "nodeSelector": {"pool": "poker"}, "migrate": {"nodeSelector": {}}}
    for name, pod in pod_templates(render(AUDIT | values | {"fullnameOverride": "razz2"})).items():
        assert not ids.keys() & pod["spec"]["securityContext"].keys(), name
        assert ("nodeSelector" in pod["spec"]) == (name not in ("razz2-migrate", "razz2-finish")), name
    # A restore stops the dealers in this way.
    stopped = {item["kind"]: item for item in render({"autoscaling": {"enabled": True}, "replicas": 0})}
    assert stopped["Deployment"]["spec"]["replicas"] == 0 and "HorizontalPodAutoscaler" not in stopped


def check_required_decks() -> None:
    jobs = {"razz-audit-first", "razz-audit-nightly", "razz-audit-monthly"}
    for values, expected in (({}, "1"), ({"requireAllDecks": False}, "0")):
        variable = {"name": "RAZZ_REQUIRE_ALL_DECKS", "value": expected}
        pods = pod_templates(render({"audit": AUDIT["audit"] | values}))
        assert {name for name, pod in pods.items() if variable in pod["spec"]["containers"][0]["env"]} == jobs


def check_audit_warnings() -> None:
    variable = {"name": "RAZZ_FAIL_ON_WARNINGS", "value": "1"}
    pods = pod_templates(render(AUDIT))
    failing = {name for name, pod in pods.items() if variable in pod["spec"]["containers"][0]["env"]}
    assert failing == {"razz-audit-nightly", "razz-audit-monthly"}


def check_safe_access() -> None:
    """Every way to state TLS, plain HTTP or an issuer is accepted, and only a stated plain HTTP reaches the dealers."""
    cases: list[tuple[Object, int]] = [
        ({"plainHttp": True}, 1),
        ({"settings": {"RAZZ_PLAIN_HTTP": "1"}}, 1),
        ({"plainHttp": True, "settings": {"RAZZ_PLAIN_HTTP": "1"}}, 1),
        ({"access": {"trustCallers": True}}, 0),
        ({"tls": {"issuer": {"name": "ca", "kind": "Issuer"}}}, 0),
        ({"extraArgs": ["--tls-certificate=/own/tls.crt", "--tls-key=/own/tls.key"]}, 0),
    ]
    issuers: list[Object] = [
        {"settings": {"RAZZ_TOKEN_ISSUER": "https://id.example"}},
        {"extraEnv": [{"name": "RAZZ_TOKEN_ISSUER", "valueFrom": {"secretKeyRef": {"name": "a", "key": "b"}}}]},
        {"extraEnvFrom": [{"configMapRef": {"name": "razz"}}]},
        {"extraArgs": ["--token-issuer", "https://id.example"]},
    ]
    cases += [(PROVIDER | issuer | {"tls": {"secret": "tls"}}, 0) for issuer in issuers]

    for values, count in cases:
        env = pod_templates(render({"plainHttp": False} | values))["razz"]["spec"]["containers"][0]["env"]

        assert env.count({"name": "RAZZ_PLAIN_HTTP", "value": "1"}) == count, values


def check_database_backups() -> None:
    """Each case expects the kinds of the objects, or a part of the error."""
    cases: list[tuple[Object, list[str] | str]] = [
        ({}, "set backup.store: none"),
        ({"backup": {"store": {}}}, "set backup.store: none"),
        ({"backup": {"store": "s3://backups/"}}, "does not match"),
        ({"backup": {"store": "none"}, "restore": {"from": "old"}}, "the store that has the backups"),
        ({"backup": {"store": "none"}}, ["Cluster"]),
        ({"backup": {"store": {"destinationPath": "s3://backups/"}}}, ["Cluster", "ObjectStore", "ScheduledBackup"]),
    ]

    for values, expected in cases:
        done = attempt("helm", "template", CHART.with_name("razz-database"), "--values", "-", stdin=json.dumps(values))

        if isinstance(expected, str):
            assert done.returncode != 0 and expected in done.stderr, (values, done.stderr)
        else:
            assert ([item["kind"] for item in parse(done.stdout)], done.stderr) == (expected, ""), (values, done)


def check_hold() -> None:
    assert "razz-hold" not in pod_templates(render({}))
    assert render(dict.fromkeys(REMOVED, "")) == render({}), "`--reuse-values` brings an older chart's defaults"

    objects = render(HOLD | {"finishUpgrade": False, "settings": {"RAZZ_DATABASE_POOLER": "1"}})

    jobs = {item["metadata"]["name"]: item["metadata"]["annotations"] for item in objects if item["kind"] == "Job"}
    migrate, hold = jobs["razz-migrate"], jobs["razz-hold"]
    assert hold["helm.sh/hook"] == migrate["helm.sh/hook"] == "pre-install,pre-upgrade"
    assert int(hold["helm.sh/hook-weight"]) > int(migrate.get("helm.sh/hook-weight", 0))
    containers = {name: pod["spec"]["containers"][0] for name, pod in pod_templates(objects).items()}
    assert containers["razz-migrate"]["args"] == ["migrate", "--finish"]
    assert {"name": "RAZZ_DATABASE_POOLER", "value": "1"} in containers["razz-hold"]["env"]
    assert "razz-database-app" not in json.dumps(containers["razz-hold"]), "only a migration gets the owner's login"


def check_resource_attributes() -> None:
    name, own = "OTEL_RESOURCE_ATTRIBUTES", "service.instance.id=$(POD)"

    def variables(values: Object) -> dict[str, Object]:
        env = pod_templates(render(values))["razz"]["spec"]["containers"][0]["env"]
        by_name = {variable.pop("name"): variable for variable in env}
        assert len(by_name) == len(env), "a variable is set twice"
        return by_name

    for values in ({}, {"extraEnv": [{"name": name, "value": ""}]}):
        assert variables(values)[name] == {"value": own}
    encoded = variables({"resourceAttributes": {"room": "a,b=c 5%+$(POD)ü"}})[name]
    assert encoded == {"value": f"{own},room=a%2Cb%3Dc%205%25%2B%24%28POD%29%C3%BC"}, encoded
    for source in ({"value": "pod=$(POD),a=b%20c"}, {"valueFrom": {"secretKeyRef": {"name": "a", "key": "b"}}}):
        env = variables({"resourceAttributes": {"team": "poker"}, "extraEnv": [{"name": name} | source]})
        assert env[name] == {"value": f"{own},team=poker,$(EXTRA_RESOURCE_ATTRIBUTES)"}
        assert env["EXTRA_RESOURCE_ATTRIBUTES"] == source
        # Kubernetes expands only the variables that come earlier.
        order = list(env)
        assert order.index("POD") < order.index("EXTRA_RESOURCE_ATTRIBUTES") < order.index(name)


def check_reused_values() -> None:
    """Renders the chart with only the defaults that the first release had, as `--reuse-values` does."""
    defaults = yaml.safe_load((CHART / "values.yaml").read_text())
    kept = {name: defaults[name] for name in ("replicas", "database", "keys", "networkPolicy", "resources")}
    del kept["database"]["sslmode"]
    kept |= {"service": {"type": "ClusterIP"}, "tls": {"secret": ""}, "monitoring": {"enabled": False}}
    with tempfile.TemporaryDirectory() as folder:
        chart = Path(shutil.copytree(CHART, f"{folder}/chart"))
        (chart / "values.yaml").write_text(json.dumps(kept))
        for values in ({}, AUDIT | {"autoscaling": {"enabled": True}, "trustedCa": {"secret": "ca"}}):
            assert render(values, chart) == render(values), values


check_every_pod(all_values(), 6)
check_every_pod(all_values() | HOLD, 6)
check_overrides()
check_required_decks()
check_audit_warnings()
check_safe_access()
check_database_backups()
check_hold()
check_resource_attributes()
check_reused_values()
for bad, advice in REFUSED:
    done = attempt("helm", "template", CHART, "--values", "-", stdin=json.dumps(MINIMAL | bad))
    assert done.returncode != 0 and advice in done.stderr, (bad, done.stderr)
print("ok: the values of the chart")

/** The Helm chart, by helm itself. `npm run try:package` runs the pod that it renders. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { nodeConfigSchema } from "#node/config/schema.ts";
import { STOP_DEADLINE_MS } from "#node/lifecycle/lifecycle.ts";
import { VERSION } from "#node/version.ts";
import { CHART, helm, render } from "#scripts/containers/chart.ts";
import { chartSchema } from "#scripts/containers/chartSchema.ts";
import { isInstalled } from "#scripts/containers/programs.ts";

const PROMETHEUS = [{ namespaceSelector: { matchLabels: { team: "monitoring" } } }];
const MONITORED = {
	"serviceMonitor.enabled": true,
	"networkPolicy.enabled": true,
	"networkPolicy.metricsFrom": PROMETHEUS,
};
const SECURE = { "tls.existingSecret": "althing-tls", "tls.host": "althing.example.org" };

const configOf = (chart: Awaited<ReturnType<typeof render>>) =>
	nodeConfigSchema.parse(parse(chart["ConfigMap/althing"].data["node.yaml"]));

it("has the node's version, and the schema that `npm run docs` writes", () => {
	expect(parse(readFileSync(join(CHART, "Chart.yaml"), "utf8")).appVersion).toBe(VERSION);
	expect(readFileSync(join(CHART, "values.schema.json"), "utf8")).toBe(chartSchema());
});

describe.runIf(isInstalled("helm"))("the chart", () => {
	it("passes a strict lint", async () => {
		expect(await helm(["lint", "--strict"], MONITORED)).toContain("0 chart(s) failed");
	});

	it("writes a configuration that the node takes, with an address that outlasts the pod", async () => {
		const name = 'St. Mary\'s: "{{ north }}" #1';
		const chart = await render({
			"config.organization.name": name,
			"config.policy": { maximumDelta: 1e-7, maximumParameters: 50_000_000 },
		});
		expect(configOf(chart)).toMatchObject({
			organization: { name },
			policy: { maximumDelta: 1e-7, maximumParameters: 50_000_000 },
			network: { announce: ["/dns/althing.research.svc.cluster.local/tcp/4001"] },
		});
	});

	it("takes the values of the KubeRay example", async () => {
		const {
			config,
			image: _,
			...extras
		} = parse(readFileSync(join(CHART, "../../kuberay/values.yaml"), "utf8"));
		const chart = await render({ ...extras, "config.data": config.data });
		expect(configOf(chart).data).toMatchObject(config.data);
		const [cluster, policy] = readFileSync(join(CHART, "../../kuberay/cluster.yaml"), "utf8").split(
			"\n---\n",
		);
		expect(parse(policy!).spec.ingress[1].from).toEqual([
			{ podSelector: chart["StatefulSet/althing"].spec.selector },
		]);
		// The chart's default tag is the version, and the node refuses workers of another build.
		expect(cluster!.match(/(?<=althing-ray:)\S+/g)).toEqual([VERSION, VERSION]);
	});

	it("takes the values for sent code, and still drops every privilege", async () => {
		const { config, ...values } = parse(readFileSync(join(CHART, "../../sent-code/values.yaml"), "utf8"));
		const chart = await render({ ...values, "config.bundles": { ...config.bundles, records: { a: "/a" } } });
		expect(configOf(chart).bundles?.python).toBe("/opt/ml/bin/python3");
		const confined = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
		expect(chart["StatefulSet/althing"].spec.template.spec).toMatchObject({
			hostUsers: false,
			securityContext: { runAsNonRoot: true, seccompProfile: { type: "Localhost" } },
			containers: [{ securityContext: { ...confined, procMount: "Unmasked" } }],
		});
		expect((await render())["StatefulSet/althing"].spec.template.spec).not.toHaveProperty("hostUsers");
	});

	it("lets its one pod be evicted, with time to drain and within the members' reach", async () => {
		const chart = await render({ "config.jobs.drainSeconds": 900 });
		const { replicas, template } = chart["StatefulSet/althing"].spec;
		const budget = chart["PodDisruptionBudget/althing"].spec;
		expect([replicas, budget.maxUnavailable]).toEqual([1, 1]);
		expect(template.metadata.labels).toMatchObject(budget.selector.matchLabels);
		expect(template.spec.terminationGracePeriodSeconds).toBeGreaterThan(900 + STOP_DEADLINE_MS / 1000);
		expect(chart["Service/althing"].spec.publishNotReadyAddresses).toBe(true);
		const unchanged = (await render())["StatefulSet/althing"].spec.template;
		expect(template.metadata.annotations).not.toEqual(unchanged.metadata.annotations);
	});

	it("opens the configured ports to members, and the metrics to Prometheus alone", async () => {
		const chart = await render({
			...MONITORED,
			"config.network.webSocket.listen": ["/ip4/0.0.0.0/tcp/4002/ws"],
		});
		const ports = [{ port: 4001 }, { port: 4002 }];
		expect(chart["Service/althing"].spec.ports).toMatchObject(ports);
		expect(chart["NetworkPolicy/althing"].spec.ingress).toEqual([
			{ ports },
			{ ports: [{ port: 7421 }], from: PROMETHEUS },
		]);
		const { matchLabels } = chart["ServiceMonitor/althing"].spec.selector;
		expect(chart["Service/althing-health"].metadata.labels).toMatchObject(matchLabels);
		expect(chart["Service/althing"].metadata.labels).not.toMatchObject(matchLabels);
	});

	it("serves port 443 from a pod without privileges, with the certificate of a Secret", async () => {
		const chart = await render({ ...MONITORED, ...SECURE });
		const { containers, volumes } = chart["StatefulSet/althing"].spec.template.spec;
		expect(configOf(chart).network).toMatchObject({
			announce: ["/dns/althing.example.org/tcp/443/wss"],
			webSocket: { listen: ["/ip4/0.0.0.0/tcp/8443/wss"], tls: { key: "/etc/althing/peer-tls/tls.key" } },
		});
		expect(chart["Service/althing"].spec.ports[1]).toMatchObject({ port: 443, targetPort: "peers-8443" });
		expect(containers[0].ports).toContainEqual({ name: "peers-8443", containerPort: 8443 });
		expect(chart["NetworkPolicy/althing"].spec.ingress[0].ports).toContainEqual({ port: 8443 });
		const mount = { name: "peer-tls", mountPath: "/etc/althing/peer-tls", readOnly: true };
		expect(containers[0].volumeMounts).toContainEqual(mount);
		expect(volumes).toContainEqual({
			name: "peer-tls",
			secret: { secretName: "althing-tls", defaultMode: 0o440 },
		});
	});

	it("opens nothing to members when outbound-only, and keeps the proxy's login in its Secret", async () => {
		const chart = await render({
			...MONITORED,
			outboundOnly: true,
			proxy: { existingSecret: "proxy", noProxy: [".cluster.local", "10.0.0.0/8"] },
			"certificateAuthorities.existingConfigMap": "hospital-ca",
		});
		const { containers, volumes } = chart["StatefulSet/althing"].spec.template.spec;
		expect(chart["Service/althing"]).toBeUndefined();
		expect(chart["NetworkPolicy/althing"].spec.ingress).toEqual([
			{ ports: [{ port: 7421 }], from: PROMETHEUS },
		]);
		expect(containers[0].env.slice(1)).toEqual([
			{ name: "HTTPS_PROXY", valueFrom: { secretKeyRef: { name: "proxy", key: "url" } } },
			{ name: "NO_PROXY", value: ".cluster.local,10.0.0.0/8" },
		]);
		expect(configOf(chart)).toMatchObject({
			network: { listen: [], announce: [] },
			outbound: { certificateAuthorities: ["/etc/althing/authorities/ca.crt"] },
		});
		expect(volumes).toContainEqual({
			name: "authorities",
			configMap: { name: "hospital-ca", items: [{ key: "ca.crt", path: "ca.crt" }] },
		});
	});

	it("runs as a new or an existing service account, without a token for the Kubernetes API", async () => {
		const podOf = (chart: Awaited<ReturnType<typeof render>>) =>
			chart["StatefulSet/althing"].spec.template.spec;
		const annotations = { "eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/lake" };
		const created = await render({ serviceAccount: { create: true, annotations } });
		expect(created["ServiceAccount/althing"].metadata.annotations).toEqual(annotations);
		expect(podOf(created)).toMatchObject({
			serviceAccountName: "althing",
			automountServiceAccountToken: false,
		});
		const existing = await render({ "serviceAccount.name": "reader" });
		expect(podOf(existing).serviceAccountName).toBe("reader");
		expect(existing["ServiceAccount/reader"]).toBeUndefined();
		expect(podOf(await render())).not.toHaveProperty("serviceAccountName");
	});

	it.each([
		[{ "serviceAccount.annotations": { a: "b" } }, /Set serviceAccount.create/],
		[{ "tls.existingSecret": "althing-tls" }, /Set tls.host/],
		[{ ...SECURE, outboundOnly: true }, /outboundOnly accepts no connections/],
		[{ ...SECURE, "tls.port": 4001 }, /tls uses ports 4001 and 8443/],
		[{ replicas: 2 }, /'replicas' not allowed|replicas is not allowed/],
		[{ "config.policy.maximumEpsilom": 1 }, /maximumEpsilom('| is) not allowed/],
		[{ "config.health.host": "127.0.0.1" }, /must be one of/],
		[{ "config.network.listen": ["/ip4/0.0.0.0/tcp/0"] }, /needs a fixed TCP port/],
		[{ "passphrase.existingSecret": "" }, /Set passphrase.existingSecret/],
		[{ ...MONITORED, "networkPolicy.metricsFrom": [] }, /Prometheus cannot reach/],
	])("refuses %j", { tags: "slow" }, async (values, reason) => {
		await expect(render(values)).rejects.toThrow(reason);
	});
});

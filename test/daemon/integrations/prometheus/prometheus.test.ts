/** A real Prometheus scrapes one of two members, and a real Alertmanager delivers what the shipped rules find. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { freePort } from "#node/network/freePort.ts";
import { Fleet, type FleetNode } from "../../fleet.ts";
import { type Servers, SHIPPED, startServers } from "./servers.ts";

const PATIENCE = { timeout: 60_000, interval: 100 };
const dataset = "digits-8x8";
const shipped = (name: string) => readFileSync(join(SHIPPED, name), "utf8");
const promtool = (args: string[], input = "") =>
	spawnSync("promtool", args, { cwd: SHIPPED, input, encoding: "utf8" });

const isMissing = ["prometheus", "prometheus-alertmanager", "promtool"].some(
	(program) => spawnSync(program, ["--version"]).error !== undefined,
);

describe.skipIf(isMissing)("with Prometheus and Alertmanager", { timeout: 90_000 }, () => {
	let fleet: Fleet;
	let node: FleetNode;
	let servers: Servers;
	const scrape = async () => (await node.health("/metrics")).body;
	const ask = (epsilon: number) =>
		node.call("query.ask", { dataset, query: { kind: "count", privacy: { epsilon } } });
	const delivered = (name: string) => servers.delivered.findLast(({ labels }) => labels.alertname === name);

	beforeAll(async () => {
		fleet = await Fleet.empty();
		const port = await freePort();
		// First, for Prometheus takes five seconds to find its targets.
		servers = await startServers(fleet.base, `127.0.0.1:${port}`);
		node = await fleet.add({ health: { port }, budgets: { epsilon: 1, delta: 1e-5 } });
		await fleet.add({ organization: 'St. "Olav"' });
		await Promise.all(fleet.nodes.map((member) => member.start()));
		await fleet.addDigits([node]);
	}, 90_000);

	afterAll(async () => {
		await servers?.stop();
		await fleet?.end();
	});

	it("has figures of a federation only once there is one", async () => {
		expect(await scrape()).not.toMatch(/^althing_(federation|clock_offset)/m);
		await fleet.found();
		expect(await scrape()).toMatch(/^althing_federation_reachable_members 2$/m);
	});

	it("ships rules that pass promtool's lint and their own tests", () => {
		expect(promtool(["check", "rules", "--lint-fatal", "rules.yaml"])).toMatchObject({
			status: 0,
			stderr: "",
		});
		expect(promtool(["test", "rules", "rules.test.yaml"])).toMatchObject({ status: 0, stderr: "" });
	});

	it("names its metrics by convention, and has all that the rules name", async () => {
		const text = await scrape();
		const { stderr } = promtool(["check", "metrics"], text);
		// The libraries' metrics keep the names that other people's boards know.
		expect(stderr.split("\n").filter((line) => !/^(libp2p_|nodejs_|$)/.test(line))).toEqual([]);
		for (const [name] of shipped("rules.yaml").matchAll(/althing_\w+/g))
			expect(text).toContain(`# TYPE ${name} `);
	});

	it("tells the privacy office of a spent budget and a refused charge, and when the limit is raised", async () => {
		const unused = `althing_budget_used_ratio{account="${dataset}"} == 0`;
		await expect.poll(() => servers.query(unused), PATIENCE).toHaveLength(1);
		expect(delivered("AlthingBudgetSpent")).toBeUndefined();
		await ask(0.995);
		await expect(ask(0.5)).rejects.toMatchObject({ code: "budget.exceeded" });
		await expect
			.poll(() => delivered("AlthingBudgetSpent"), PATIENCE)
			.toMatchObject({
				receiver: "privacy-office",
				status: "firing",
				labels: { account: dataset, severity: "critical" },
				annotations: { description: expect.stringContaining(`althing budget show ${dataset}`) },
			});
		await expect.poll(() => delivered("AlthingChargeRefused")?.status, PATIENCE).toBe("firing");
		await node.call("budget.set", { dataset, epsilon: 4, delta: 1e-5 });
		await expect.poll(() => delivered("AlthingBudgetSpent")?.status, PATIENCE).toBe("resolved");
	});

	it("answers every query of the board with data", async () => {
		const { panels } = JSON.parse(shipped("grafana.json")) as { panels: { targets?: { expr: string }[] }[] };
		const queries = panels.flatMap(({ targets = [] }) => targets);
		expect(queries.length).toBeGreaterThan(20);
		for (const { expr } of queries) {
			const query = expr
				.replaceAll("$job", "althing")
				.replaceAll("$instance", `127.0.0.1:${node.healthPort}`)
				.replaceAll("$__rate_interval", "1m");
			await expect.poll(() => servers.query(query), { ...PATIENCE, message: query }).not.toHaveLength(0);
		}
	});

	it("agrees with the ledger, counts once, and tells no path, reason or number of records", async () => {
		const { epsilonSpent } = await node.call("budget.freeze", { account: dataset, reason: "Ms Doe objects" });
		const { rows } = await node.call("data.show", { name: dataset });
		const [text] = await Promise.all([scrape(), scrape()]);
		expect(text).toContain(`althing_epsilon_spent{dataset="${dataset}"} ${epsilonSpent}\n`);
		expect(text).toContain('althing_budget_accounts{state="frozen"} 1\n');
		expect(text).toContain('althing_audit_events_total{type="budget.refused"} 1\n');
		expect(text).not.toMatch(new RegExp(`Ms Doe|${node.directory}|^althing_.* ${rows}$`, "m"));
	});

	it("shows a member that has gone", async () => {
		await fleet.node(1).kill();
		await expect.poll(scrape, PATIENCE).toMatch(/^althing_peer_connected\{.*Olav.*\} 0$/m);
		expect((await node.call("node.resources", {})).links).toEqual({
			members: 2,
			reachable: 1,
			quorum: 2,
			neededForRounds: 2,
		});
	});
});

/** Three daemons, of which two accept no connections and so can never dial each other. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { runCli } from "../../node/cli/cli.ts";
import { digitsJob, Fleet, type FleetNode } from "../fleet.ts";

const TEST = { timeout: 120_000 };
const POLL = { timeout: 60_000, interval: 250 };
const NOTE = "Site A and Site B have no direct link, so Hub relays their encrypted traffic.";
const policy = { techniques: ["federated_learning", "psi", "secure_mpc", "query"] };
const settingsOf = (index: number) => ({
	organization: ["Hub", "Site A", "Site B"][index] as string,
	policy,
	...(index > 0 && { network: { listen: [] } }),
});

let fleet: Fleet;
let [hub, a, b] = [] as unknown as [FleetNode, FleetNode, FleetNode];

const althing = async (node: FleetNode, ...args: string[]) =>
	(await runCli(["--data-dir", node.directory, ...args])).stdout.replace(/\s+/g, " ");
const completed = (job: string, nodes = fleet.nodes) =>
	Promise.all(nodes.map((node) => node.untilCompleted(job)));

beforeAll(async () => {
	fleet = await Fleet.start(3, settingsOf);
	[hub, a, b] = fleet.nodes as [FleetNode, FleetNode, FleetNode];
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		dataRequirements: { minimumRecords: 0 },
	});
	await fleet.addDigits();
}, TEST.timeout);
afterAll(() => fleet?.end());

it("every member names the pair, and the hub shows what it relays", TEST, async () => {
	const link = { code: "link_broken", via: { peer: hub.peer }, reportedBy: expect.any(Array), message: NOTE };
	for (const node of fleet.nodes) {
		await vi.waitFor(
			async () => expect((await node.call("node.status", {})).brokenLinks).toMatchObject([link]),
			POLL,
		);
		for (const command of ["status", "peers"]) expect(await althing(node, command)).toContain(NOTE);
		const { checks } = await node.call("node.doctor", {});
		expect(checks.filter(({ brokenLink }) => brokenLink)).toMatchObject([
			{ name: "link between Site A and Site B", state: "warning", brokenLink: link },
		]);
	}
	expect(await althing(a, "peers")).toContain("through Hub");
	expect(await althing(hub, "status")).toMatch(/relaying: [\d.]+ \w+ so far between Site A and Site B/);
	expect((await a.call("peer.test", {})).members).toContainEqual(
		expect.objectContaining({ peer: b.peer, connected: true, hasRoute: false }),
	);
});

it("training has all three members in its rounds, and its status names the pair", TEST, async () => {
	const spec = { ...digitsJob({ rounds: 8, phaseTimeoutMs: 30_000 }), waitFor: "all" };
	const { id: job } = await b.frozenWhile(async () => {
		const submitted = await a.call("job.submit", { spec });
		await hub.untilJob(submitted.id, () => true);
		for (const node of [hub, a]) expect(await althing(node, "job", "status", submitted.id)).toContain(NOTE);
		return submitted;
	});
	const [detail] = await completed(job);
	expect(detail?.history.map(({ survivors }) => survivors.length)).toEqual(Array(8).fill(3));
	expect(new Set(await Promise.all(fleet.nodes.map((node) => node.modelHash(job)))).size).toBe(1);
});

it("the pair is relayed again after a restart, and runs PSI and MPC", TEST, async () => {
	await b.kill();
	await b.start();
	await fleet.connected();
	const features = { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } };
	const description = { name: "people", key: "id", label: { kind: "none" }, features };
	for (const [index, node] of fleet.nodes.entries()) {
		const path = join(node.directory, "people.csv");
		const rows = Array.from({ length: 40 }, (_, row) => `P${30 * index + row},${10 + index}`);
		await writeFile(path, ["id,age", ...rows].join("\n"));
		await node.call("data.add", { name: "people", path, description });
	}

	const psi = await althing(a, "psi", "--data", "people", "--with", "Site B");
	expect(psi).toContain("10 records here are in the intersection");

	const program = { name: "sum", column: "age", bounds: [0, 110] };
	const spec = { name: "ages", technique: "secure_mpc", data: { set: "people" }, program };
	const { id } = await b.call("job.submit", { spec: { ...spec, privacy: { mechanism: "none" } } });
	for (const { answer } of await completed(id))
		expect(answer).toMatchObject({ sum: expect.closeTo(40 * 33, 0) });
});

it("the charter changes, and a newcomer that only dials out is relayed too", TEST, async () => {
	const newcomer = await fleet.add({ ...settingsOf(1), organization: "Site C" });
	await newcomer.start();
	await fleet.join(hub, newcomer);
	await fleet.connected();
	await vi.waitFor(async () => expect((await a.call("node.status", {})).brokenLinks).toHaveLength(3), POLL);
});

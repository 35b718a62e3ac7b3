/** A registry's policy on real nodes: a hospital tries to enumerate it, and its own users meet the other limits. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const TEST_MS = 120_000;

const description = {
	name: "numbers",
	key: "key",
	label: { kind: "none" },
	features: { scale: "none", columns: { x: { kind: "number", bounds: [0, 9] } } },
};

let fleet: Fleet;
let registry: FleetNode;

beforeAll(async () => {
	fleet = await Fleet.start(2, () => ({
		policy: {
			techniques: ["psi", "differential_privacy"],
			exactResultsPerYear: 3,
			maximumQueryEpsilon: 0.5,
			retrainNeedsSecondPerson: true,
		},
	}));
	registry = fleet.node(1);
	await fleet.found({
		minimumCohort: 2,
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
	});
	for (const [index, rows] of [100_000, 2000].entries()) {
		const path = join(fleet.node(index).directory, "numbers.csv");
		await writeFile(path, `key,x\n${Array.from({ length: rows }, (_, i) => `${i},1\n`).join("")}`);
		await fleet.node(index).call("data.add", { name: "numbers", path, description });
	}
}, TEST_MS);
afterAll(() => fleet?.end());

it("answers no key of an enumeration under a limit of three exact results, also after a crash", {
	timeout: TEST_MS,
}, async () => {
	const spec = {
		name: "everybody",
		technique: "psi",
		protocol: "published_set",
		data: { set: "numbers", publishedBy: registry.peer },
		privacy: { mechanism: "none" },
	};
	const { id: job } = await fleet.node(0).call("job.submit", { spec });
	const halted = () =>
		registry.until("the halt", async () => {
			const { requests } = await registry.call("inbox.list", {});
			return requests.find(({ id, kind }) => id === job && kind === "continuation");
		});
	await halted();
	await registry.kill();
	await registry.start();
	await halted();
	const { stdout } = await runCli(["--data-dir", registry.directory, "inbox", job]);
	expect(stdout).toMatch(/between\s+98,305\s+and\s+102,400\s+keys/);
	expect((await registry.call("job.abort", { job })).state).toBe("aborted");
	expect((await registry.call("job.show", { job })).keysQueried).toBeUndefined();
	expect((await fleet.node(0).call("job.show", { job })).answer).toBeUndefined();
});

it("refuses a local query above the policy's epsilon", async () => {
	const query = { kind: "count", privacy: { epsilon: 0.6 } };
	await expect(registry.call("query.ask", { dataset: "numbers", query })).rejects.toMatchObject({
		code: "policy.epsilon",
	});
});

it("retrains only after a second person's call", { timeout: TEST_MS }, async () => {
	await fleet.addDigits([registry]);
	const spec = {
		name: "digits",
		technique: "differential_privacy",
		data: { set: "digits-8x8" },
		model: { kind: "softmax_regression" },
		training: { rounds: 1, expectedBatch: 500 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.3 },
	};
	const { id: job } = await registry.call("job.submit", { spec });
	await registry.untilCompleted(job);
	await registry.call("erasure.order", { dataset: "digits-8x8" });
	await fleet.addDigits([fleet.node(0), registry]);
	for (let call = 0; call < 2; call++)
		await expect(registry.call("erasure.retrain", { job })).rejects.toMatchObject({
			code: "policy.second_person",
		});
	const { token } = await registry.call("token.create", { name: "officer", role: "privacy_officer" });
	const officer = registry.connect(token);
	const retrained = await officer.call("erasure.retrain", { job });
	await registry.untilCompleted(retrained.job.id);
});

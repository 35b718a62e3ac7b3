/** An organization with many keys queries a small registry: the job's bound, the yearly quota, and approval by a person. */

import { expect, it, onTestFinished, vi } from "vitest";
import type { JobPolicy } from "#node/jobs/admission/judgement.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { setIntersection } from "#src/techniques/psi/technique.ts";
import { ComputingNodes, type Registered } from "./computingNodes.ts";

function numbers(rows: number, column: string): Registered {
	const description = datasetSchemaShape.parse({
		name: column,
		key: "number",
		label: { kind: "none" },
		features: { scale: "none", columns: { [column]: { kind: "number", bounds: [0, 1] } } },
	});
	const keys = Array.from({ length: rows }, (_, i) => `${i}`);
	const [features, labels] = [new Float32Array(rows), new Float32Array(rows)];
	return { description, dataset: { features, labels, rows, columns: [column], labelNames: [], keys } };
}

/** The first node submits. The asker's public size is 200, the registry's 20. */
async function federation(registryPlace: 0 | 1, policy: Partial<JobPolicy>) {
	const place = <T>(ofRegistry: T, ofAsker: T) =>
		registryPlace === 0 ? [ofRegistry, ofAsker] : [ofAsker, ofRegistry];
	const data = place({ numbers: numbers(17, "x") }, { numbers: numbers(195, "y") });
	const nodes = await ComputingNodes.open("psi", data, place(policy, {}));
	onTestFinished(() => nodes.close());
	const [registry, asker] = place(...(nodes.nodes as [(typeof nodes.nodes)[0], (typeof nodes.nodes)[0]]));
	const file = (protocol: string, more = "") => {
		const published = protocol === "published_set" ? `, publishedBy: ${nodes.keys[registryPlace]!.peer}` : "";
		return `{ name: numbers, technique: psi, protocol: ${protocol}, privacy: { mechanism: none },
			data: { set: numbers, maximumRecords: 1000${published}${more} } }`.replaceAll("\t", " ");
	};
	const waiting = async () =>
		(await vi.waitUntil(() => registry!.jobs.waitingForPerson()[0], { timeout: 30_000 }))!;
	const ended = (node: typeof registry, job: string, state = "completed") =>
		vi.waitUntil(
			async () => {
				const shown = await node!.jobs.show({ job }).catch(() => undefined);
				return shown?.state === state && shown;
			},
			{ timeout: 30_000 },
		);
	return { nodes, registry: registry!, asker: asker!, file, waiting, ended };
}

const PROTOCOLS = ["x25519", "ristretto255", "shares_of_zero", "published_set"];
/** By who submits, and by the order of their ids, the two take different roles. */
const CASES = PROTOCOLS.flatMap((protocol) => ([0, 1] as const).map((place) => [protocol, place] as const));

it.each(CASES)(
	"halts %s at the quota until a person agrees, with the registry at place %i",
	{ tags: "slow" },
	async (protocol, place) => {
		const { nodes, registry, asker, file, waiting, ended } = await federation(place, {
			keysQueriedPerYear: 199,
		});
		const { id: job } = await nodes.submit(file(protocol));
		await waiting();
		expect((await ended(registry, job, "waiting")).reason).toMatch(/querying (between )?200 /);
		expect((await asker.jobs.show({ job })).answer).toBeUndefined();
		await registry.jobs.continue({ job });
		expect((await ended(asker, job)).answer).toMatchObject({ matches: 17 });
		expect((await ended(registry, job)).keysQueried).toBe(200);
		expect(await registry.store.audit.latest(2, { types: ["job.keys_queried"] })).toMatchObject([
			{ job, facts: { keys: 200, keysThisYear: 200 } },
		]);
		expect(nodes.fatal).toEqual([]);
	},
);

it("runs a job whose announced keys fit the quota, and leaves the next one to a person", async () => {
	const { nodes, registry, asker, file, waiting, ended } = await federation(1, { keysQueriedPerYear: 200 });
	const bounded = file("published_set", ", maximumKeysQueried: 200");
	await nodes.answersTo(bounded);
	const { id: job } = await nodes.submit(bounded);
	expect((await waiting()).awaitsAgreement).toBe(false);
	await registry.jobs.approve({ job });
	expect((await ended(asker, job)).answer).toMatchObject({ matches: 17 });
});

it("refuses at its own node a job whose bound is below its padded list", async () => {
	const { nodes, asker, file, ended } = await federation(1, {});
	const { id } = await nodes.submit(file("published_set", ", maximumKeysQueried: 194"));
	expect((await ended(asker, id, "rejected")).reason).toContain("data.maximumKeysQueried");
});

it.each(CASES)(
	"enforces the job's bound in %s at the answering side, at place %i",
	{ tags: "slow" },
	async (protocol, place) => {
		const { nodes, registry, asker, file, ended } = await federation(place, {});
		// The asker skips its own check and sends its 200 keys, as a dishonest one would.
		const skipped = vi.spyOn(setIntersection, "unfit").mockReturnValue(undefined);
		onTestFinished(() => skipped.mockRestore());
		const { id: job } = await nodes.submit(file(protocol, ", maximumKeysQueried: 199"));
		expect((await ended(registry, job, "failed")).reason).toContain("more keys than");
		expect((await asker.jobs.show({ job })).answer).toBeUndefined();
	},
);

it("waits for an approval at the submitter's own node where exact disclosures require one", async () => {
	const { nodes, registry, asker, file, waiting, ended } = await federation(0, {
		exactDisclosures: "require_approval",
	});
	const { id: job } = await nodes.submit(file("x25519"));
	expect((await waiting()).agreement.ownResponse).toBeUndefined();
	await registry.jobs.approve({ job });
	expect((await ended(asker, job)).answer).toMatchObject({ matches: 17 });
});

it.each([0, 1])(
	"halts the alignment of a joined job at the quota, with the registry at place %i",
	{ tags: "slow" },
	async (place) => {
		const sets = [0, 1].map((one) => ({ numbers: one === place ? numbers(37, "x") : numbers(195, "y") }));
		const policies = [0, 1].map((one) => (one === place ? { keysQueriedPerYear: 199 } : {}));
		const nodes = await ComputingNodes.open("secure_mpc", [...sets, {}], policies);
		onTestFinished(() => nodes.close());
		const { jobs } = nodes.nodes[place]!;
		const { id: job } = await nodes.submit(`
name: joined
technique: secure_mpc
protocol: secret_sharing
data: { set: numbers, records: 35, from: [${nodes.keys[0]!.peer}, ${nodes.keys[1]!.peer}] }
program: { name: correlation, columns: [{ column: x, bounds: [0, 1] }, { column: y, bounds: [0, 1] }] }
privacy: { mechanism: none }
`);
		await vi.waitUntil(() => jobs.waitingForPerson()[0]?.awaitsAgreement, { timeout: 30_000 });
		await jobs.continue({ job });
		await vi.waitUntil(async () => (await jobs.show({ job })).state === "completed", { timeout: 40_000 });
		expect((await jobs.show({ job })).keysQueried).toBe(200);
	},
);

it("keeps the number of keys in the reason for a halt while the other organization is away", {
	tags: "slow",
}, async () => {
	const { nodes, registry, asker, file, waiting } = await federation(1, { keysQueriedPerYear: 199 });
	const silence = file("shares_of_zero").replace(
		"privacy:",
		"aggregation: { phaseTimeoutMs: 500 }, privacy:",
	);
	const { id: job } = await nodes.submit(silence);
	const statesKeys = async () =>
		/querying between 200 /.test((await registry.jobs.show({ job })).reason ?? "");
	await waiting();
	await vi.waitUntil(statesKeys, { timeout: 30_000 });
	await asker.jobs.stop();
	// Silence is noticed at a tick, once a second.
	const replaced = vi.waitUntil(async () => !(await statesKeys()), { timeout: 4000 });
	await expect(replaced).rejects.toThrow("Timed out");
});

it.each(["refuse", "require_approval"] as const)(
	"does not resume a job that the policy accepted before its rule became %s",
	{ tags: "slow" },
	async (rule) => {
		const { nodes, registry, asker, file, waiting, ended } = await federation(1, { keysQueriedPerYear: 199 });
		const { id: job } = await nodes.submit(file("x25519"));
		await waiting();
		await ended(registry, job, "waiting");
		Object.assign(registry.policy, { keysQueriedPerYear: 200, exactDisclosures: rule });
		await registry.jobs.resume({ job });
		expect((await ended(registry, job, "failed")).reason).toContain("exactDisclosures");
		expect((await asker.jobs.show({ job })).answer).toBeUndefined();
		registry.policy.exactDisclosures = "allow";
		await registry.jobs.resume({ job });
		expect((await ended(asker, job)).answer).toMatchObject({ matches: 17 });
	},
);

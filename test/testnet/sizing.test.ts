/** Every shipped job at every size of the testnet: refused with the sizes that work, or run within its thresholds. */
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parseAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { catalog } from "../../src/data/catalog.ts";
import { recordFiles, sliceDataset } from "../../testnet/dataSlices.ts";
import { testnetJob } from "../../testnet/job.ts";
import { patientFiles } from "../../testnet/patients.ts";
import { allowedSizes, type FoundedFor, mayBeDown, requireSize, rulesFor } from "../../testnet/sizing.ts";

const JOBS = join(import.meta.dirname, "../../configs/jobs");
const from = (first: number, last = 20) => Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** By the start of the file's name; the first match counts. Secure aggregation takes three participants. */
const SIZES: readonly (readonly [string, number[]])[] = [
	["breast-cancer-encrypted", [2]],
	["breast-cancer-vertical", from(3, 5)],
	["digits-clear", from(4)],
	["digits-gossip", from(2)],
	["digits-reputation", from(5)],
	["digits-secret-sharing", from(5)],
	["encrypted-", from(2)],
	["garbled-median", [2]],
	["garbled-", [2, 3]],
	["mpc-", from(2)],
	["psi", [2]],
	["", from(3)],
];

/** Jobs that take seconds to plan for each size, and are checked at the ends of their range only. */
const COSTLY = [
	["digits-adaptive-clipping.yaml", 3],
	["mpc-perceptron.yaml", 2],
	["mpc-scoring.yaml", 2],
	["mpc-survival.yaml", 2],
] as const;

async function shipped(name: string) {
	const written = parseAnyJob(await readFile(join(JOBS, name), "utf8"), name);
	const spec = resolveSpecification(written, catalog.get(written.data.set)?.description);
	return { spec, job: { spec, traits: traitsOf(spec), training: written } as FoundedFor };
}

describe("the sizes of a testnet", async () => {
	const cheap = (await readdir(JOBS)).filter((name) => COSTLY.every(([costly]) => costly !== name));

	it.each(COSTLY)("for configs/jobs/%s range from %i to 20", { tags: "slow" }, async (name, fewest) => {
		const { spec, job } = await shipped(name);
		for (const nodes of [fewest, 20]) expect(() => requireSize(spec, job, nodes)).not.toThrow();
	});

	it.each(cheap)("for configs/jobs/%s", { tags: "slow", timeout: 120_000 }, async (name) => {
		const { spec, job } = await shipped(name);
		const sizes = allowedSizes(spec, job);
		expect(sizes).toEqual(SIZES.find(([start]) => name.startsWith(start))![1]);
		if (traitsOf(spec).run !== "training" || spec.technique !== "federated_learning") return;
		for (const nodes of sizes) {
			const founded = { ...job, ...requireSize(spec, job, nodes) };
			const running = nodes - mayBeDown(spec, founded, nodes);
			const fraction = rulesFor(nodes, founded).minimumSurvivorFraction as number;
			const asked = traitsOf(spec).contributors(nodes);
			expect(running).toBeGreaterThanOrEqual(Math.max(2, nodes / 2 + 0.5, fraction * asked - 1e-9));
			expect(running).toBeLessThanOrEqual(nodes);
		}
	});

	it.each([
		["spambase-boosted-trees.yaml", 3, 1],
		["spambase-boosted-trees.yaml", 4, 1],
		["digits-8x8.yaml", 5, 1],
		["digits-8x8.yaml", 20, 4],
		["digits-reputation.yaml", 7, 0],
		["digits-secret-sharing.yaml", 9, 0],
		["digits-gossip.yaml", 2, 0],
		["digits-gossip.yaml", 3, 1],
	])("%s among %i continues without %i", async (name, nodes, down) => {
		const job = await testnetJob({ job: join(JOBS, name), nodes });
		expect(mayBeDown((await shipped(name)).spec, job, nodes)).toBe(down);
	});

	it("are named when another is refused", async () => {
		await expect(testnetJob({ job: join(JOBS, "digits-reputation.yaml"), nodes: 4 })).rejects.toMatchObject({
			code: "usage.invalid",
			message: expect.stringMatching(/cannot run with 4 organizations: .*Use --nodes 5 to 20\.$/),
		});
		await expect(testnetJob({ job: join(JOBS, "psi.yaml"), nodes: 3 })).rejects.toThrow(/Use --nodes 2\.$/);
	});

	it("assume fewer corrupt members only where the job withstands no more", async () => {
		const job = join(JOBS, "digits-selection.yaml");
		expect((await testnetJob({ job, nodes: 9 })).corruption).toBeUndefined();
		expect((await testnetJob({ job, nodes: 10 })).corruption).toBe(1);
	});

	it("get categories by name, as the dataset's schema lists them", async () => {
		const directory = await mkdtemp(join(tmpdir(), "althing-slices-"));
		onTestFinished(() => rm(directory, { recursive: true }));
		const [file] = recordFiles(await sliceDataset("simulated-trial", 2));
		await file!.write(join(directory, file!.name));
		const text = await readFile(join(directory, file!.name), "utf8");
		expect(text).toMatch(/^arm,age,months,outcome\n((control|treatment),\d+,[\d.]+,(alive|died)\n)+$/);
	});

	it("all get records of the smallest dataset", { tags: "slow" }, async () => {
		const { spec } = await shipped("mpc-joined-correlation.yaml");
		for (const nodes of from(2)) {
			const { sites } = await sliceDataset("breast-cancer", nodes);
			expect(Math.min(...sites.map(({ rows }) => rows))).toBeGreaterThanOrEqual(11);
			const files = await patientFiles(spec, undefined, nodes);
			expect(files.map(({ rows }) => rows)).toEqual(new Array(nodes).fill(566));
		}
	});
});

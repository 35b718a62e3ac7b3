/** Which job files the testnet takes, and what it makes of them. */
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { testnetJob } from "../../testnet/job.ts";

const JOBS = join(import.meta.dirname, "../../configs/jobs");
/** Those about data that organizations bring themselves. */
const OWN_DATA = [
	"breast-cancer-vertical.yaml",
	"breast-cancer-vertical-trees.yaml",
	"breast-cancer-encrypted.yaml",
	"mpc-joined-correlation.yaml",
	"psi.yaml",
];
const files = (await readdir(JOBS)).filter((name) => !OWN_DATA.includes(name));

let folder: string;

beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-job-"));
});

afterEach(async () => {
	await rm(folder, { recursive: true, force: true });
});

async function written(text: string): Promise<string> {
	const path = join(folder, "job.yaml");
	await writeFile(path, text);
	return path;
}

describe("the testnet's job", () => {
	it.each(files)("may be configs/jobs/%s", async (name) => {
		const { spec, traits, training } = await testnetJob({ job: join(JOBS, name), nodes: 10 });
		expect(training === undefined).toBe(/^(encrypted|garbled|mpc|query)-/.test(name));
		expect(traits.rounds).toBeGreaterThan(0);
		expect(spec.aggregation.phaseTimeoutMs).toBeGreaterThanOrEqual(3000);
	});

	it("has the rounds and the epsilon that are asked for, where there are any", async () => {
		const job = join(JOBS, "breast-cancer.yaml");
		const { training, traits } = await testnetJob({ job, nodes: 3, rounds: 7, epsilon: 3 });
		expect(training?.training.rounds).toBe(7);
		expect(traits).toMatchObject({ rounds: 7, promise: { epsilon: 3 } });
		await expect(testnetJob({ job: join(JOBS, "mpc-sum.yaml"), nodes: 3, rounds: 7 })).rejects.toThrow(
			/--rounds is for jobs that train/,
		);
	});

	it("is refused where a testnet has not what it needs", async () => {
		for (const name of OWN_DATA)
			await expect(testnetJob({ job: join(JOBS, name), nodes: 3 })).rejects.toThrow(/shipped data sets only/);
		const query =
			"name: a\ntechnique: query\ndata: { set: mine }\nquery: { kind: count, privacy: { epsilon: 1, delta: 1.0e-6 } }\n";
		await expect(testnetJob({ job: await written(query), nodes: 3 })).rejects.toThrow(/asks for mine/);
		const together = await readFile(join(JOBS, "breast-cancer.yaml"), "utf8");
		const alone = together.replace("federated_learning", "differential_privacy");
		await expect(testnetJob({ job: await written(alone), nodes: 3 })).rejects.toThrow(
			/one organization alone/,
		);
	});
});

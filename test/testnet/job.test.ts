/** Which job files the testnet takes, and what it makes of them. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { testnetJob } from "../../testnet/job.ts";

const JOBS = join(import.meta.dirname, "../../configs/jobs");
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
		const vertical = await readFile(join(JOBS, "breast-cancer-vertical.yaml"), "utf8");
		const byRecords = await written(vertical.replace("set: patients", "set: breast-cancer"));
		await expect(testnetJob({ job: byRecords, nodes: 3 })).rejects.toThrow(/set data.set to patients/);
		const query =
			"name: a\ntechnique: query\ndata: { set: mine }\nquery: { kind: count, privacy: { epsilon: 1, delta: 1.0e-6 } }\n";
		await expect(testnetJob({ job: await written(query), nodes: 3 })).rejects.toThrow(/asks for mine/);
		const together = await readFile(join(JOBS, "breast-cancer.yaml"), "utf8");
		const alone = together.replace("federated_learning", "differential_privacy");
		await expect(testnetJob({ job: await written(alone), nodes: 3 })).rejects.toThrow(
			/single-organization job/,
		);
	});
});

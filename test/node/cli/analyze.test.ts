/** Sweeps by the built program, with no node anywhere. */
import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { parseDomain } from "#node/cli/analyze/options.ts";
import { progressOf } from "#node/cli/analyze/progress.ts";
import { readStudy } from "#node/cli/analyze/study.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { jobWith } from "../../src/analysis/sweeps/jobs.ts";
import { runCli, startCli } from "./cli.ts";

const JOB = "configs/jobs/breast-cancer.yaml";
const folder = mkdtempSync(join(tmpdir(), "althing-analyze-"));
afterAll(() => rmSync(folder, { recursive: true }));

const read = (name: string) => readFileSync(join(folder, name), "utf8");
const small = (words: string, ...more: string[]) => [
	...`${words} --sites 3 --rounds 4 --threads 1`.split(" "),
	"--out",
	folder,
	...more,
];

function jobFile(name: string, keys: object = {}): string {
	const path = join(folder, `${name}.json`);
	writeFileSync(path, JSON.stringify(jobWith({ name, ...keys })));
	return path;
}

describe("althing analyze", () => {
	it("goes on after a kill and a torn line, and repeats no trial", { tags: "slow" }, async () => {
		const args = small(`analyze pareto ${JOB} --epsilon 1,8 --seeds 3`, "--threads", "2");
		const killed = startCli(args);
		await expect.poll(() => read("trials.jsonl"), { interval: 5, timeout: 60_000 }).toContain("\n");
		killed.signal("SIGKILL");
		await killed.ended;
		appendFileSync(join(folder, "trials.jsonl"), '{"job":"brea');
		const resumed = await runCli(args);
		expect(resumed).toMatchObject({
			code: 0,
			stderr: expect.stringContaining("the job as written: 6 trials"),
		});
		const [log, page] = [read("trials.jsonl"), read("pareto.html")];
		// Two levels and the reference in the search; they and the written job's two on fresh seeds.
		expect(log.match(/"key"/g)).toHaveLength(3 + 5 * 3);
		expect(page).toContain(read("pareto.svg"));
		expect(page).not.toMatch(/NaN|undefined|<script|href=|src=/);

		const { best } = JSON.parse((await runCli([...args, "--json"])).stdout);
		expect([read("trials.jsonl"), read("pareto.html")]).toEqual([log, page]);
		const [headers, first] = read("pareto.csv")
			.split("\r\n")
			.map((line) => line.split(","));
		expect(Number(first![headers!.indexOf("accuracyLow")])).toBe(best[0].score.interval[0]);
	});

	it("compares a network and trees on synthetic records", { tags: "slow" }, async () => {
		const jobs = [jobFile("network"), jobFile("trees", { model: { kind: "boosted_trees" }, training: {} })];
		const { code, stdout } = await runCli(
			small("analyze benchmark --synthetic 0.9 --epsilon 2 --seeds 2 --group ward", ...jobs),
		);
		expect(code).toBe(0);
		expect(stdout).toMatch(
			/AUC.*group gap +group AUC gap.*trees +no privacy.*disagreement.*The records are synthetic/s,
		);
		expect(read("benchmark.svg")).not.toContain("NaN");
	});

	it("takes a file that is declared public, and keeps its name a text", { tags: "slow" }, async () => {
		const path = join(folder, "<b>.csv.gz");
		copyFileSync("data/breast-cancer.csv.gz", path);
		const { stdout } = await runCli(
			small(`analyze sensitivity ${JOB} --epsilon 1,8 --samples 10`, "--public", path),
		);
		expect(stdout).toContain("<b>.csv.gz was declared public");
		expect(read("sensitivity.html")).not.toMatch(/<b>|NaN/);
	});

	it.each([
		["never read a node's records", [jobFile("own")], {}],
		["has a different schema", [JOB, "configs/jobs/spambase.yaml"], {}],
		["two jobs are named", [JOB, JOB], {}],
		["privacy.mechanism none", ["configs/jobs/digits-clear.yaml"], {}],
		["cannot be simulated", ["configs/jobs/psi.yaml"], {}],
		["Pass --records", ["configs/jobs/spambase-explainable.yaml"], { synthetic: 0.9 }],
		["Increase --sites", [JOB], { corrupt: 3 }],
		["does not fit the job's label", [JOB], { score: "r2" }],
		["no category", [JOB], { group: "sex" }],
		["Cannot read", [JOB], { public: join(folder, "absent.csv") }],
		["--batch must be from 1", [JOB], { batch: [0.5] }],
	] as const)("refuses before any trial: %s", async (message, paths, options) => {
		await expect(readStudy(paths, { sites: 5, ...options }, {})).rejects.toThrow(message);
	});

	it("ranks by AUC on a rare label, where all settings have one accuracy", { tags: "slow" }, async () => {
		const path = join(folder, "rare.csv");
		const rows = Array.from({ length: 2000 }, (_, row) => {
			const age = 18 + (row % 80);
			return `no,${age},10,heart,${age > 80 && row % 7 === 0 ? "ill" : "well"}`;
		});
		writeFileSync(path, ["smokes,age,lactate,ward,outcome", ...rows].join("\n"));
		const words =
			"tune target --score auc --epsilon 8 --seeds 2 --learning-rate 0.05,2 --rounds 20 --records 1600 --json";
		const args = `${words} --sites 3 --threads 1`.split(" ");
		const { stdout } = await runCli([
			...args,
			jobFile("rare"),
			"--public",
			path,
			"--out",
			join(folder, "rare"),
		]);

		const { conditions, tuned } = JSON.parse(stdout);
		const searched = read("rare/trials.jsonl")
			.trim()
			.split("\n")
			.map((line) => JSON.parse(line))
			.filter(({ seed }) => seed === 0);
		expect(searched.length).toBeGreaterThan(1);
		expect(new Set(searched.map(({ result }) => result.measures.accuracy)).size).toBe(1);
		expect(conditions.score).toBe("auc");
		expect(tuned.score).toEqual(tuned.measures.auc);
		expect(tuned.score.mean).toBeGreaterThan(0.7);
		expect(read("rare/tuned.html")).toMatch(/>AUC<\/th><th[^>]*>accuracy</);
	});

	it("reads lists and ranges, and nothing else", () => {
		expect(["2,0.5,2", "1e-2..8"].map(parseDomain)).toEqual([[0.5, 2], { from: 0.01, to: 8 }]);
		for (const text of ["", "1,", "0", "8..1", "0.1...8", "1..2..3", "x"])
			expect(() => parseDomain(text)).toThrow("positive numbers");
	});

	it("tells a log the time that is left, now and then", () => {
		const lines: string[] = [];
		let done = 0;
		const tell = progressOf("search", { write: (line) => lines.push(line) }, () => 4000 * done);
		for (; done <= 5; done++) tell(done, 5);
		expect(lines).toEqual(["search: 3/5, 8 s left\n", "search: 5 trials in 20 s\n"]);
	});
});

describe("althing tune target", () => {
	it("writes a job for the real number of records", { tags: "slow" }, async () => {
		const { code, stdout } = await runCli(
			small(`tune target ${JOB} --epsilon 2 --records 1000 --batch 250 --seeds 2`),
		);
		expect(code).toBe(0);
		expect(stdout).toContain("only 455 were available");
		expect(parseAnyJob(read("tuned.yaml"), "tuned.yaml")).toMatchObject({
			training: { rounds: 4, expectedBatch: 250, momentum: 0.9 },
			privacy: { epsilon: 2, samplingRate: 0.25 },
		});
	});
});

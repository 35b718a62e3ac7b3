/** The shipped study on three nodes: exact, private with a node killed on the way, and through the one-line forms. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import type { GlmFit, KaplanMeier, StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const SET = "simulated-trial";
const fileOf = (path: string) => readFile(join(import.meta.dirname, "../..", path));
const shipped = parse(String(await fileOf("configs/jobs/study.yaml")));
const [header, ...lines] = String(gunzipSync(await fileOf(`data/${SET}.csv.gz`)))
	.trim()
	.split("\n");
const rows = lines.map((line) => line.split(","));
const cohort = rows.filter(([, age]) => Number(age) >= 30);
const BY_ARM = { kind: "glm", family: "binomial", formula: "outcome ~ arm" };
let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(3);
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		dataRequirements: { minimumRecords: 10 },
	});
	await Promise.all(
		fleet.nodes.map(async (node, index) => {
			const path = join(node.directory, "trial.csv");
			await writeFile(path, `${[header, ...lines.filter((_, row) => row % 3 === index)].join("\n")}\n`);
			await addDataset(node.client, { name: SET, path, description: SET });
		}),
	);
});

afterAll(() => fleet?.end());

async function submit(changes: object): Promise<string> {
	return (await fleet.node(0).call("job.submit", { spec: { ...shipped, ...changes } })).id;
}

/** Returns the answer, which must be the same at every node, and come from sums over all of them. */
async function answerOf(id: string): Promise<StudyAnswer> {
	const jobs = await Promise.all(
		fleet.nodes.map((node) => node.untilState(id, ["completed", "failed", "rejected"])),
	);
	for (const { state, reason, answer, history, round, rounds } of jobs) {
		expect(reason ?? state).toBe("completed");
		expect(answer).toEqual(jobs[0]!.answer);
		expect([round, rounds]).toEqual([history.length, history.length]);
		expect(history.map(({ survivors }) => survivors.length)).toEqual(history.map(() => 3));
	}
	return jobs[0]!.answer as unknown as StudyAnswer;
}

async function budgetAt(index: number) {
	return (await fleet.node(index).call("budget.show", { dataset: SET })).budgets[0]!;
}

/** A two-by-two table has its odds ratio and Woolf's standard error in closed form. */
function twoByTwo(records: readonly string[][]) {
	const [a, b, c, d] = ["treatment", "control"].flatMap((arm) =>
		["died", "alive"].map((outcome) => records.filter((row) => row[0] === arm && row[3] === outcome).length),
	) as [number, number, number, number];
	return { deaths: [c, a], ratio: (a * d) / (b * c), error: Math.sqrt(1 / a + 1 / b + 1 / c + 1 / d) };
}

it("an exact study has the pooled result, and charges no budget", async () => {
	const asked = [...shipped.analyses, BY_ARM];
	const { analyses, organizations } = await answerOf(await submit({ analyses: asked }));
	expect(organizations).toBe(3);
	expect(analyses).toMatchObject(asked.map(({ kind }) => ({ kind, records: cohort.length })));
	const { deaths, ratio, error } = twoByTwo(cohort);
	expect((analyses[2] as KaplanMeier).curves.map(({ events }) => events)).toEqual(deaths);
	expect((analyses[4] as GlmFit).coefficients[1]).toMatchObject({
		estimate: expect.closeTo(Math.log(ratio), 6),
		standardError: expect.closeTo(error, 6),
	});
	expect(await budgetAt(1)).toMatchObject({ epsilonSpent: 0, exactResults: 1 });
});

it("a private study waits for a killed node, and spends the same epsilon at every node", async () => {
	const [submitter, killed] = [fleet.node(0), fleet.node(2)];
	// Regressions would take about 30 rounds.
	const job = await submit({
		privacy: { mechanism: "distributed_gaussian", epsilon: 8 },
		analyses: [shipped.analyses[0], shipped.analyses[2]],
	});
	await killed.untilEvent("job.stage", (event) => event.job === job && event.data.round === 1);
	await killed.kill();
	await submitter.untilJob(
		job,
		({ state, reason }) => state === "waiting" && !!reason?.includes(killed.organization),
	);
	const { now } = await submitter.call("job.status", { job });
	expect(now?.message).toContain(`Waiting for ${killed.organization} (not connected)`);
	await killed.start();

	for (const analysis of (await answerOf(job)).analyses)
		expect(Math.abs((analysis as KaplanMeier).records - cohort.length)).toBeLessThan(200);
	const { epsilonSpent } = await budgetAt(0);
	// The account has a larger delta than the job, but its privacy filter is looser than the job's accountant.
	expect(epsilonSpent).toBeGreaterThan(7);
	expect(epsilonSpent).toBeLessThan(8.5);
	for (const index of [1, 2]) expect((await budgetAt(index)).epsilonSpent).toBeCloseTo(epsilonSpent!, 9);
});

it("a cohort below the charter's minimum ends the study at every node", async () => {
	const job = await submit({ data: { ...shipped.data, where: "age < 0" } });
	for (const node of fleet.nodes) {
		const { reason, finishesEarly } = await node.untilJob(job, ({ state }) => state === "aborted");
		expect(reason).toMatch(/^Organization n\d ended it: The charter requires 10 records/);
		expect(finishesEarly).toBe(true);
	}
});

it("a study with an unknown column is refused before anyone is asked", async () => {
	const analyses = [{ kind: "kaplan_meier", time: "month", event: "outcome" }];
	await expect(submit({ analyses })).rejects.toThrow(/analyses\[0\].*"months"/);
});

it("althing fit chooses the family and prints the table", async () => {
	const args = ["--data-dir", fleet.node(0).directory, "fit", "--data", SET];
	const [fitted, refused, misspelled] = await Promise.all([
		runCli([...args, BY_ARM.formula]),
		runCli([...args, BY_ARM.formula, "--where", "arm = 'control'", "--json"]),
		runCli([...args, "outcome ~ arms"]),
	]);
	expect(fitted).toMatchObject({ code: 0, stderr: expect.stringContaining("Family: binomial, chosen") });
	expect(fitted.stdout).toMatch(new RegExp(`${twoByTwo(rows).ratio.toFixed(2)}.*The fit is exact`, "s"));
	expect([refused.code, JSON.parse(refused.stdout)]).toMatchObject([
		6,
		{ family: "binomial", exact: true, answer: { analyses: [{ refused: {} }] } },
	]);
	expect(misspelled).toMatchObject({
		code: 2,
		stderr: expect.stringMatching(
			/"arm"\?.*Nothing was proposed.*run: .* fit 'outcome ~ arm' --data \S+\n$/s,
		),
	});
});

describe("with a folder at one node", () => {
	const data = { set: "wards" };
	const wards = Array.from({ length: 40 }, (_, ward) => `w${ward}`);
	const description = {
		name: "wards",
		label: { kind: "class", column: "outcome", classes: ["alive", "died"] },
		features: {
			scale: "unit",
			columns: {
				arm: { kind: "category", values: ["control", "treatment"] },
				ward: { kind: "category", values: wards },
				hours: { kind: "number", bounds: [0, 20_000] },
			},
		},
	};
	const stays = Array.from({ length: 12_000 }, (_, row) => [
		row % 3 === 0 ? "treatment" : "control",
		wards[row % 40]!,
		String(row + 1),
		row % 7 < 4 + (row % 3) ? "died" : "alive",
	]);

	beforeAll(async () => {
		const textOf = (part: number) =>
			["arm,ward,hours,outcome", ...stays.slice(2400 * part, 2400 * (part + 1))].join("\n");
		for (const [index, node] of fleet.nodes.entries()) {
			const folder = join(node.directory, "wards");
			await mkdir(folder);
			for (const part of index === 0 ? [0, 3, 4] : [index])
				await writeFile(join(folder, `${part}.csv`), textOf(part));
			const path = index === 0 ? folder : join(folder, `${index}.csv`);
			await node.call("data.add", { name: data.set, path, description, stream: index === 0, accept: true });
		}
	});

	it("an exact study has the pooled result", async () => {
		const [fit] = (await answerOf(await submit({ data, analyses: [BY_ARM] }))).analyses as [GlmFit];
		const { ratio, error } = twoByTwo(stays);
		expect(fit.coefficients[1]).toMatchObject({
			estimate: expect.closeTo(Math.log(ratio), 7),
			standardError: expect.closeTo(error, 7),
		});
	});

	it("a private study in 64 bits counts every record once", async () => {
		const job = await submit({
			data,
			privacy: { mechanism: "distributed_gaussian", epsilon: 2 },
			aggregation: { sumBits: 64, contributionTimeoutMs: 60_000 },
			analyses: [{ kind: "table_one", columns: ["arm"] }],
		});
		expect((await answerOf(job)).analyses).toMatchObject([{ records: expect.closeTo(stays.length, -2) }]);
	});

	it("too many event times refuse that model alone", async () => {
		const analyses = [{ kind: "cox", formula: "Surv(hours, outcome) ~ arm + strata(ward)" }, BY_ARM];
		expect((await answerOf(await submit({ data, analyses }))).analyses).toMatchObject([
			{
				refused: { code: "study.overflow", reason: expect.stringContaining("too many distinct event times") },
			},
			{ records: stays.length },
		]);
	});
});

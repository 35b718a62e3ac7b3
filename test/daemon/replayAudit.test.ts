/** A sample of the replay audit (test/replay): cases of every technique, with one neighbor each. */
import { beforeAll, describe, expect, it } from "vitest";
import { ALL_TECHNIQUES, techniqueOf } from "../../src/catalog/techniques.ts";
import { KINDS } from "../../src/techniques/study/job/kinds.ts";
import type { StudyJob } from "../../src/techniques/study/job/studyJob.ts";
import { ALL_CASES } from "../replay/cases/allCases.ts";
import type { CaseReport } from "../replay/harness/audit.ts";
import { replayAudit } from "../replay/harness/command.ts";

/** As many cases as fit in the time of the test suite. `npm run replay -- --sample` runs the others too. */
const SAMPLED = new RegExp(
	`^(${[
		"configs/jobs/digits-gossip-private",
		"configs/jobs/(breast-cancer-vertical.*|garbled-median|spambase-boosted-trees)",
		"training/(single site|streamed|text|local steps, FedAvg|spare participant)",
		"trees/single site",
		"cohort/(streamed network|vanishing learning rate)",
		"queries/(local.*|exponential mechanism|quantiles|capped)",
		"psi/count",
		"mpc/variance",
		"study/counts",
		"validation/(coefficients and scores|stored classifier|exact)",
		"althing train/names of categories",
		"person/althing train, format: .*",
		"homomorphic/sum",
		"evaluation",
		"person/(network, single site|evaluation|query, contingencyTable|two sites, study|psi, count|validation, coefficients and scores)",
	].join("|")})$`,
);

let reports: CaseReport[];

beforeAll(async () => {
	reports = (
		await Promise.all(
			["1/2", "2/2"].map((shard) => replayAudit("--sample", "--case", SAMPLED.source, "--shard", shard)),
		)
	).flat();
}, 1_200_000);

it.each(ALL_CASES.filter(({ name }) => SAMPLED.test(name)).map(({ name }) => name))(
	"finds no leak in %s",
	(name) => {
		expect(reports.find((report) => report.name === name)).toMatchObject({ neighbours: 1, findings: [] });
	},
);

it("compares the inputs of full and of fast sessions", () => {
	expect(new Set(reports.flatMap(({ sessions }) => sessions))).toEqual(new Set(["full", "fast"]));
});

it("measures most of a validation's charge as privacy loss", () => {
	const charged = ALL_CASES.filter(({ name, checksCharge }) => checksCharge && SAMPLED.test(name));
	const ratios = charged.map(({ name }) => reports.find((report) => report.name === name)!.chargeRatio);
	expect(Math.max(...ratios)).toBeGreaterThan(0.8);
});

describe.each(Object.keys(KINDS).filter((kind) => KINDS[kind as keyof typeof KINDS].private))(
	"the private analysis %s",
	(kind) => {
		it.each(["record", "person"])("has a case per %s", (wanted) => {
			const kinds = ALL_CASES.flatMap(({ file }) => (file?.([]) ?? []) as StudyJob)
				.filter(({ technique }) => technique === "study")
				.filter(({ privacy }) => privacy.mechanism !== "none" && (privacy.unit ?? "record") === wanted)
				.flatMap(({ analyses }) => analyses.map((analysis) => analysis.kind));
			expect(kinds).toContain(kind);
		});
	},
);

it("pads the work on a cohort", () => {
	const onCohorts = reports.filter(({ name }) => name.startsWith("cohort/"));
	expect(onCohorts.map(({ isPadded }) => isPadded)).toEqual([true, true]);
});

describe.each(
	ALL_TECHNIQUES.map(({ name, modelKinds = [] }, index) => [[name, ...modelKinds].join(" "), index] as const)
		// These never have noise.
		.filter(([name]) => !/boosted_splines|local_training/.test(name)),
)("%s", (_, index) => {
	it("has a differentially private case per record", () => {
		const perRecord = reports.filter(
			({ mechanisms, personTechniques }) => mechanisms > 0 && personTechniques.length === 0,
		);
		expect(perRecord.flatMap(({ techniques }) => techniques)).toContain(index);
	});

	it("has a differentially private case per person", () => {
		// The sample has no time for all of them, so the job files of the others count too.
		const written = ALL_CASES.filter(({ name, mustMove }) => name.startsWith("person/") && mustMove)
			.flatMap(({ file }) => file?.([]) ?? [])
			.map((file) => ALL_TECHNIQUES.indexOf(techniqueOf(file as { technique: string })));
		expect([...written, ...reports.flatMap(({ personTechniques }) => personTechniques)]).toContain(index);
	});
});

it("finds the faults that are planted as controls", async () => {
	const [displaced, counted, perRow, failing, leaving, changing, releasing, understated, restamped] =
		await replayAudit("--controls");
	expect(displaced?.largestRatio).toBeCloseTo(Math.SQRT2, 2);
	expect(displaced?.findings[0]?.what[0]).toMatch(/moves by 1\.41\d sensitivities/);
	expect(counted?.findings[0]?.what).toEqual([
		expect.stringMatching(/^- node 0 data\.show\.warnings\.0 = \d+ records$/),
		expect.stringMatching(/^\+ node 0 data\.show\.warnings\.0 = \d+ records$/),
	]);
	expect(perRow?.largestRatio).toBeGreaterThan(10);
	expect(perRow?.findings[0]?.what[0]).toMatch(/^the input of "update" at node 0 moves by/);
	expect(failing?.findings[0]?.what).toEqual(
		expect.arrayContaining(["- node 0 job 0.state = completed", "+ node 0 job 0.state = failed"]),
	);
	expect(leaving?.findings[0]?.what).toContainEqual(
		expect.stringMatching(/ job 0\.(history\.\d|finalEvaluation)\.survivors\./),
	);
	expect(changing?.findings).toEqual([
		{
			neighbour: "the same dataset without rehearsals",
			what: expect.arrayContaining([expect.stringMatching(/^the input of "update" at node 0 moves by/)]),
		},
	]);
	expect(releasing?.findings[0]?.what).toContainEqual(expect.stringMatching(/ job 0 model\.hash = /));
	expect(understated?.findings[0]?.what).toEqual([
		'"update" at node 0 has no fresh sample of train at rate 0.5',
	]);
	expect(restamped?.findings[0]?.what).toEqual(['"update" at node 0 has no fresh sample of train at rate 1']);
}, 600_000);

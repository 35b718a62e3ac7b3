/** What the node keeps of a trainer's answers, and how it shows them. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import type { Role } from "#node/api/common.ts";
import { curveText } from "#node/cli/jobs/curveText.ts";
import { Curves } from "#node/curves/curves.ts";
import { MAX_POINTS_PER_TAG, MAX_TAG_BYTES, MAX_TAGS, scalarsIn } from "#node/curves/scalars.ts";
import { MAX_JOBS, MAX_POINTS, MAX_ROUNDS, SiteCurves } from "#node/curves/siteCurves.ts";
import { openStore, type Store } from "#node/store/index.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { flowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";

type Facts = Record<string, unknown>;

const APP = flowerJob({
	training: { algorithm: "fedavg", rounds: 2, metrics: { f1: [0, 1], loss: [0, 9] } },
});
const STEPPED = {
	...APP,
	model: { ...APP.model, flower: undefined },
	privacy: { mechanism: "distributed_gaussian" },
} as ResolvedJobSpec;
const EVALUATE = { kind: "evaluate" };
const SUMS = { evaluated: 10, lossSum: 5, correct: 8 };
const FIGURES = { evaluationLoss: 0.5, accuracy: 0.8, testRecords: 10 };

let directory: string;
let store: Store;
let site: SiteCurves;
const warn = vi.fn();

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-curves-"));
	store = await openStore({ directory, key: new Uint8Array(32).fill(3) });
});
beforeEach(async () => {
	warn.mockClear();
	site = new SiteCurves(store, { warn });
	await site.erase([]);
});
afterAll(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

function answer(asked: Facts, facts: Facts, { spec = STEPPED, round = 0, jobId = "job" } = {}): void {
	site.record({
		name: "app",
		jobId,
		request: { spec, round, facts: asked, requested: 10 },
		answer: { facts },
	});
}

const finish = (facts: Facts) => site.record({ name: "app", jobId: "job", answer: { facts } });
const figures = async () => (await site.read("job")).map((round) => round.figures);
const series = (tag: string, mean: unknown = 1, count = 1, points = 0) => ({
	tag,
	count,
	mean,
	points: Array.from({ length: points }, (_, step) => [step, 0.5, 1000]),
});

describe("figures", () => {
	it("are means over the test set, from a round's last attempt", async () => {
		answer(EVALUATE, { evaluated: 10, lossSum: 9, correct: 1 });
		answer(EVALUATE, SUMS);
		answer({ kind: "gradientSum" }, { lossSum: 1, correct: 1 });
		expect(await figures()).toEqual([FIGURES]);
	});

	it("of a regression are errors in the label's unit", async () => {
		const label = { kind: "number", column: "days", bounds: [0, 40] };
		const spec = { ...STEPPED, data: { set: "app", description: { ...APP.data.description, label } } };
		answer(EVALUATE, SUMS, { spec: spec as ResolvedJobSpec });
		expect(await figures()).toEqual([{ evaluationLoss: 0.5, meanError: expect.closeTo(8), testRecords: 10 }]);
	});

	it.for([{ correct: 10.1 }, { correct: -1 }, { lossSum: "5" }, { lossSum: 1e9 }])(
		"of a job with noise omit %o",
		async (bad) => {
			const spec = {
				...STEPPED,
				privacy: { ...STEPPED.privacy, mechanism: "distributed_gaussian" },
			} as ResolvedJobSpec;
			answer(EVALUATE, SUMS, { spec });
			answer(EVALUATE, { ...SUMS, ...bad }, { spec, round: 1 });
			expect(await figures()).toEqual([FIGURES, undefined]);
		},
	);

	it("omit checks and the evaluations of personal models", async () => {
		const spec = { ...STEPPED, personalization: { method: "ditto" } } as ResolvedJobSpec;
		answer({ ...EVALUATE, steady: true }, SUMS);
		answer({ ...EVALUATE, curve: true }, SUMS, { spec, round: 1 });
		answer(EVALUATE, { evaluated: 10, lossSum: 1, correct: 10 }, { spec, round: 1 });
		expect(await figures()).toEqual([undefined, FIGURES]);
	});

	it("of an app prefer its evaluation", async () => {
		answer(EVALUATE, { weight: 7, "metric:loss": 12, "metric:other": 1 }, { spec: APP });
		answer({ kind: "train" }, { weight: 70, "metric:loss": 2, "metric:f1": 0.5 }, { spec: APP });
		answer(EVALUATE, { weight: 0, "metric:loss": 1 }, { spec: APP, round: 1 });
		const namedMetrics = [
			{ name: "f1", value: 0.5 },
			{ name: "loss", value: 12 },
		];
		expect(await figures()).toEqual([{ namedMetrics, testRecords: 7 }, undefined]);
	});
});

describe("scalars", () => {
	it("pass at their limits", () => {
		const scalars = Array.from({ length: MAX_TAGS }, (_, i) =>
			series(`${i}`.padEnd(MAX_TAG_BYTES, "x"), "NaN", MAX_POINTS_PER_TAG, MAX_POINTS_PER_TAG),
		);
		expect(scalarsIn({ scalars })).toEqual({ series: scalars, dropped: 0 });
		expect(scalarsIn({ scalars: [...scalars, series("more")] })).toEqual({ series: scalars, dropped: 1 });
	});

	it.for<[string, unknown]>([
		["a long tag", series("é".repeat(MAX_TAG_BYTES / 2 + 1))],
		["an empty tag", series("")],
		["half a character", series("\ud800")],
		["too many points", series("a", 1, 1000, MAX_POINTS_PER_TAG + 1)],
		["more points than values", series("a", 1, 1, 2)],
		["text for a number", series("a", "patient 17")],
		["no series", null],
	])("with %s are dropped and counted", ([, bad]) => {
		expect(scalarsIn({ scalars: [bad, series("b")], droppedScalars: 2 })).toEqual({
			series: [series("b")],
			dropped: 3,
		});
	});

	it("add up over the node's steps, and are replaced when a loop repeats its round", async () => {
		for (const [round, spec] of [STEPPED, APP].entries()) {
			answer({ kind: "update" }, { scalars: [series("a", 1, 3)] }, { spec, round });
			answer({ kind: "update" }, { scalars: [series("a", 5, 1)] }, { spec, round });
		}
		expect((await site.read("job")).map(({ scalars }) => scalars.series)).toEqual([
			[series("a", 2, 4)],
			[series("a", 5, 1)],
		]);
	});

	it("keep their tags within a round's limit, and a mean that is not finite", async () => {
		answer(EVALUATE, { scalars: Array.from({ length: MAX_TAGS }, (_, i) => series(`${i}`, "Infinity")) });
		answer(EVALUATE, { scalars: [series("0", "-Infinity"), series("more", 1, 5)] });
		const { scalars } = (await site.read("job"))[0]!;
		expect(scalars).toMatchObject({ series: { length: MAX_TAGS, 0: series("0", "NaN", 2) }, dropped: 5 });
	});

	it("are thinned to a long job's share, up to the last step", async () => {
		const spec = { ...STEPPED, training: { ...STEPPED.training, rounds: 10 * MAX_ROUNDS } };
		answer(EVALUATE, { scalars: [series("a", 7, 500, 500)] }, { spec });
		const { points, mean, count } = (await site.read("job"))[0]!.scalars.series[0]!;
		expect([mean, count, points.length, points.at(-1)![0]]).toEqual([
			7,
			500,
			MAX_POINTS / MAX_ROUNDS / 2 - 1,
			499,
		]);
	});
});

describe("the store", () => {
	it("keeps a job's last rounds", async () => {
		for (const round of [0, 1, MAX_ROUNDS]) answer(EVALUATE, SUMS, { round });
		expect((await site.read("job")).map(({ round }) => round)).toEqual([1, MAX_ROUNDS]);
	});

	it("keeps the jobs with the latest rounds", async () => {
		let nowMs = 0;
		using _clock = vi.spyOn(Date, "now").mockImplementation(() => nowMs++);
		for (let job = 0; job < MAX_JOBS; job++) answer(EVALUATE, SUMS, { jobId: `${job}` });
		answer(EVALUATE, SUMS, { jobId: "0", round: 1 });
		answer(EVALUATE, SUMS);
		const kept = await Promise.all(["0", "1", "2", "job"].map((job) => site.read(job)));
		expect(kept.map(({ length }) => length)).toEqual([2, 0, 1, 1]);
	});

	it("takes no late answer of a job after an erasure", async () => {
		answer(EVALUATE, SUMS, { jobId: "stopped" });
		answer(EVALUATE, SUMS);
		await site.erase(["stopped"]);
		answer(EVALUATE, SUMS, { jobId: "stopped", round: 1 });
		finish({ scalars: [series("a")] });
		expect([await site.read("stopped"), await site.read("job")]).toEqual([[], []]);
	});

	it("reports a failure without the answer, and does not throw", async () => {
		const broken = { get: () => Promise.reject(new Error("loss 0.5")) };
		site = new SiteCurves({ collection: () => broken as never }, { warn });
		answer(EVALUATE, SUMS);
		await site.settled();
		expect(warn).toHaveBeenCalledOnce();
		expect(JSON.stringify(warn.mock.calls)).not.toContain("0.5");
	});
});

describe("a curve", () => {
	const view = (round: number) => ({ round, accuracy: 0.25, epsilonSpent: 0 });

	function show(given: object, role: Role = "admin") {
		const job = {
			id: "job",
			name: "app",
			state: "completed",
			round: 2,
			spec: STEPPED,
			history: [],
			...given,
		};
		const curves = new Curves({ show: async () => job as never }, site);
		return curves.show({ job: "job", first: 0 }, { caller: { role } } as never);
	}

	it("of a job that stops early ends with one final round, which has the last scalars", async () => {
		answer(EVALUATE, { ...SUMS, scalars: [series("a")] }, { round: 1 });
		finish({ scalars: [series("\u001b[2Jb")] });
		const curve = await show({ history: [view(0), view(1)], finalEvaluation: view(1) });
		const federation = { accuracy: 0.25 };
		expect(curve.rounds).toEqual([
			{ round: 0, federation },
			{ round: 1, isFinal: true, federation, site: FIGURES, scalars: [series("a"), series("\u001b[2Jb")] },
		]);
		const text = curveText(curve, { colors: { bold: String } } as never);
		expect(text).toMatch(/\nfinal +0.5 +25.0 % +80.0 % +10\n/);
		expect(text).toContain("\n?[2Jb ");
		expect(text).toContain("A round lacks this organization's figures");
	});

	it("of gossip has no figures of the federation", async () => {
		const { rounds } = await show({ history: [view(0)], localMetrics: true });
		expect(rounds).toEqual([{ round: 0, site: { accuracy: 0.25 } }]);
	});

	it.each(["auditor", "data_scientist"] as const)(
		"has only the federation's figures for the role %s",
		async (role) => {
			answer(EVALUATE, { ...SUMS, scalars: [series("a")] }, { round: 0 });
			const history = [view(0)];
			expect((await show({ history }, "privacy_officer")).rounds[0]).toHaveProperty("site", FIGURES);

			const curve = await show({ history }, role);
			expect(curve.rounds).toEqual([{ round: 0, federation: { accuracy: 0.25 } }]);
			expect(curve).toMatchObject({ ownFiguresWithheld: true, notes: [expect.stringContaining("left out")] });
			expect((await show({ history, localMetrics: true }, role)).rounds).toEqual([]);
		},
	);
});

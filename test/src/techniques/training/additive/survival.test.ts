/** Private survival models of 4,000 training records, with the noise that three organizations add at epsilon 2. */
import { InferenceSession, Tensor } from "onnxruntime-node";
import { describe, expect, it } from "vitest";
import { importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { exportSurvivalNetwork } from "#src/learning/survival/onnxRisks.ts";
import { findFollowUpEnd, predictRisks } from "#src/learning/survival/survivalForm.ts";
import { planAdditive } from "#src/techniques/training/additive/additiveRound.ts";
import { readSurvivalForm } from "#src/techniques/training/additive/survival/survivalModel.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { type Design, drawLabel, estimateKaplanMeier } from "#test/src/learning/survival/cohorts.ts";
import { measureConcordances } from "#test/src/learning/survival/measureBlocks.ts";
import { additiveWriter, rowAt } from "../exactSums.ts";
import { batchOf, drawsOf, fitted, mean, numbers, predictions } from "./fitting.ts";

const WEIGHTS = [0.8, -0.5, 0.3, 0];

/** The time's bound is 16 times too wide, as a measured one can be. */
function planJob({ steps = 1 }: Design, horizons?: number[]) {
	const outcome = [
		{ name: "time", kind: "number", bounds: [0, 16 * steps] },
		{ name: "died", kind: "yes-no" },
	];
	const description = {
		name: "table",
		features: { scale: "symmetric", columns: [...numbers(4, [-20, 20]), ...outcome] },
	};
	const data = { set: "table", description, time: "time", event: "died", horizons };
	const spec = resolveJobSpec(
		checkJobSpec({ name: "job", data, model: { kind: "additive" }, privacy: { epsilon: 2 } }),
	);
	return { spec, model: modelOf(spec), ...planAdditive(spec) };
}

/** Each row holds its columns and then its label. */
function drawRows(count: number, design: Design, seed: number): number[][] {
	const { uniform, normal } = drawsOf(seed);
	return Array.from({ length: count }, () => {
		const columns = WEIGHTS.map(normal);
		return [...columns, drawLabel(scoreTruly(columns), design, uniform)];
	});
}

const scoreTruly = (row: number[]) => WEIGHTS.reduce((sum, weight, i) => sum + weight * row[i]!, 0);

const DESIGNS: [string, Design][] = [
	["a third have the event", { hazard: 0.5, censoring: 2 }],
	["one in fifteen has it", { hazard: 0.05, censoring: 5 }],
	["most are censored early", { hazard: 0.3, censoring: 1.2 }],
	["times are whole years", { hazard: 2, censoring: 4, steps: 10 }],
];

it.each(DESIGNS)(
	"ranks nearly as the true model does, and is calibrated, where %s",
	{ tags: "slow" },
	async (_, design) => {
		const job = planJob(design);
		const { additive, parameters } = fitted(job, batchOf(job, drawRows(4000, design, 1)));
		const rows = drawRows(20_000, design, 2);
		const labels = rows.map((row) => row.at(-1)!);
		const scores = await predictions(job, parameters, batchOf(job, rows));
		const measure = (outputs: number[]) =>
			measureConcordances([{ outputs, labels }], []).measures.concordance!.value;
		expect(measure(scores)).toBeGreaterThan(measure(rows.map(scoreTruly)) - 0.02);

		const { baseline } = readSurvivalForm(job.spec.data.description, additive)!;
		const end = design.steps ?? 1;
		expect(findFollowUpEnd(baseline)).toBeGreaterThanOrEqual(end);
		expect(findFollowUpEnd(baseline)).toBeLessThanOrEqual(1.01 * end);

		const order = [...scores.keys()].sort((a, b) => scores[a]! - scores[b]!);
		for (const horizon of [0.3 * end, 0.8 * end])
			for (let first = 0; first < order.length; first += 5000) {
				const quarter = order.slice(first, first + 5000);
				const predicted = mean(
					predictRisks(
						baseline,
						quarter.map((row) => scores[row]!),
						[horizon],
					),
				);
				const observed = estimateKaplanMeier(
					quarter.map((row) => labels[row]!),
					horizon,
				);
				expect(Math.abs(predicted - observed)).toBeLessThan(0.015 + 0.15 * observed);
			}
	},
);

describe("a small model", () => {
	const design = DESIGNS[0]![1];
	const job = planJob(design, [0.5, 4]);
	const { description } = job.spec.data;
	const rows = drawRows(300, design, 1);
	const batch = batchOf(job, rows);

	it("writes each row as if it were alone, with a norm of at most 1, in every round", () => {
		const labels = [2 ** -100, -(2 ** -100), 0, 0.5, -0.5, 16, -16];
		const extreme = batchOf(
			job,
			[-20, 0, 20].flatMap((x) => labels.map((label) => [x, -x, x, x, label])),
		);
		for (const [round, state] of fitted(job, batch, { sigma: 1 }).states.entries()) {
			const { write, length } = additiveWriter(job, state, round);
			for (let row = 0; row < extreme.rows; row++) {
				const [among, alone] = [new Float64Array(length), new Float64Array(length)];
				write(rowAt(extreme, row), among);
				additiveWriter(job, state, round).write(rowAt(extreme, row), alone);
				expect(among.every((value, at) => value === alone[at])).toBe(true);
				expect(Math.hypot(...among)).toBeLessThanOrEqual(1 + 1e-12);
			}
		}
	});

	it.each([
		["mostly noise", batch, { sigma: 500 }],
		["without events", { ...batch, labels: batch.labels.map((label) => -Math.abs(label)) }, { sigma: 1 }],
		["without any follow-up", { ...batch, labels: batch.labels.map(() => 2 ** -100) }, { sigma: 1 }],
		[
			"without the rounds of its life table",
			batch,
			{ sigma: 1, isVoid: (round: number) => round > 5 && round < 20 },
		],
	])("has a valid baseline if it is %s", (_, records, options) => {
		const { times, cumulative } = readSurvivalForm(
			description,
			fitted(job, records, options).additive,
		)!.baseline;
		expect(times.length).toBeGreaterThan(0);
		for (const values of [times, cumulative])
			expect(values.every((value, i) => Number.isFinite(value) && value >= (values[i - 1] ?? 0))).toBe(true);
	});

	it("gives the same risks in ONNX Runtime, and none beyond its follow-up", async () => {
		const { additive, parameters } = fitted(job, batch, { sigma: 1 });
		const form = readSurvivalForm(description, additive)!;
		const scores = await predictions(job, parameters, batch);
		const feeds = WEIGHTS.map((_, i) => [
			`x${i}`,
			new Tensor(
				Float32Array.from(rows, (row) => row[i]!),
				[rows.length, 1],
			),
		]);
		const write = (horizons?: number[]) =>
			exportSurvivalNetwork({ model: job.model, parameters }, description, { form, horizons });

		for (const [asked, horizons] of [
			[undefined, [0.5]],
			[
				[0.1, 0.9],
				[0.1, 0.9],
			],
		]) {
			const session = await InferenceSession.create(write(asked), { intraOpNumThreads: 1 });
			const { risks } = await session.run(Object.fromEntries(feeds));
			await session.release();
			const expected = predictRisks(form.baseline, scores, horizons!);
			expect([...(risks!.data as Float32Array)]).toEqual(
				Array.from(expected, (risk) => expect.closeTo(risk, 4)),
			);
		}
		expect(Buffer.from(write()).toString()).toContain('["risk of died by time=0.5"]');
		expect(() => write([4])).toThrow("beyond the model's follow-up");
		expect(() => importOnnx(write())).toThrow("survival model");
	});
});

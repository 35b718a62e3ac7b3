/** The descent to least squares and its convergence check, with the encrypted products replaced by plain ones. */
import { expect, it } from "vitest";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { warningsIn } from "#src/jobs/results/answerWarnings.ts";
import { averaged, finished, stepped, untrained } from "#src/techniques/homomorphic/regression/descent.ts";
import { gradientOf, plainProducts, scoresOf } from "#src/techniques/homomorphic/regression/gradient.ts";
import { averagingWeight } from "#src/techniques/homomorphic/regression/leastSquares.ts";
import { type Part, read, say } from "#src/techniques/homomorphic/regression/messages.ts";
import { firstStepOf, isLast, stepsOf } from "#src/techniques/homomorphic/regression/plan.ts";
import { resultOf } from "#src/techniques/homomorphic/regression/result.ts";
import { encryptedJobSchema } from "#src/techniques/homomorphic/regression/specification.ts";
import { encryptedWorkerTasks } from "#src/techniques/homomorphic/regression/workerTasks.ts";

const BATCH = 512;
const NOISE = 2;
const DERIVED = {
	derive: [{ name: "c", expression: "b + 0", bounds: [-6, 12] as [number, number] }],
	features: ["c"],
};

/** y = 3 + 2 a - b + noise, where a and b have this correlation. The submitter has a. */
function sample(records: number, correlation: number) {
	const random = seededRandomForTests(5);
	const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
	const a = Float64Array.from({ length: records }, normal);
	const b = a.map((value) => 4 + correlation * value + Math.sqrt(1 - correlation ** 2) * normal());
	return { a, b, y: a.map((value, i) => 3 + 2 * value - b[i]! + NOISE * normal()) };
}

/** The least-squares coefficient of b and its standard error, by the textbook formula for two predictors. */
function reference({ a, b, y }: ReturnType<typeof sample>, records: number) {
	const mean = (values: Float64Array) =>
		values.subarray(0, records).reduce((sum, value) => sum + value) / records;
	const covariance = (u: Float64Array, v: Float64Array) =>
		mean(u.map((value, i) => value * v[i]!)) - mean(u) * mean(v);
	const determinant = covariance(a, a) * covariance(b, b) - covariance(a, b) ** 2;
	return {
		value: (covariance(a, a) * covariance(b, y) - covariance(a, b) * covariance(a, y)) / determinant,
		standardError: NOISE * Math.sqrt(covariance(a, a) / determinant / records),
	};
}

/** @param derived the other organization's column is derived, and this gives its value from b */
async function fitted(
	records: number,
	correlation: number,
	steps: number,
	otherName = "b",
	derived?: (b: number) => number,
) {
	const spec = encryptedJobSchema.parse({
		name: "trial",
		technique: "homomorphic_encryption",
		data: { set: "trial", records },
		model: { kind: "linear_regression" },
		training: { steps },
		privacy: { mechanism: "none" },
	});
	const columns = sample(records, correlation);
	const sites = (["a", "b"] as const).map((name) => {
		const label = name === "a" ? { kind: "number", column: "y", bounds: [-20, 30] } : { kind: "none" };
		const column = name === "a" ? name : otherName;
		const features = { scale: "unit", columns: { [column]: { kind: "number", bounds: [-6, 12] } } };
		const registered = datasetSchemaShape.parse({ name, label, features });
		const isDerived = name === "b" && derived !== undefined;
		const description = isDerived ? effectiveSchema(registered, DERIVED, "model") : registered;
		const values = isDerived ? columns.b.map(derived) : columns[name];
		const dataset = {
			features: values,
			labels: columns.y,
			rows: records,
			columns: [isDerived ? "c" : column],
		};
		return { spec, description, records: { kind: "whole", dataset, digest: [] }, submitted: name === "a" };
	});
	const widths = [2, derived === undefined ? 2 : 3];
	let parts: Part[] = [];
	for (let stage = 0; stepsOf(spec, stage) > 0; stage++) {
		const outcomes = await Promise.all(
			sites.map((site) => encryptedWorkerTasks.contribute(site as never, { stage })),
		);
		const own = outcomes.map(({ result }) => result);
		parts = own.map((one, side) => (stage === 0 ? untrained(one) : read("part", say("part", parts[side]!))));
		for (let step = 0; step < stepsOf(spec, stage); step++) {
			const sides = parts.map(({ weights }, side) => ({
				weights,
				features: own[side]!.features.subarray(
					widths[side]! * BATCH * step,
					widths[side]! * BATCH * (step + 1),
				),
			}));
			const scores = sides.map(scoresOf);
			const errors = scores[0]!.map(
				(score, i) => score + scores[1]![i]! - own[0]!.labels![BATCH * step + i]!,
			);
			parts = parts.map((part, side) => {
				const gradient = gradientOf(sides[side]!, plainProducts(sides[side]!, errors));
				const weights = stepped(spec, part, part.weights, gradient);
				return {
					...averaged(spec, part, firstStepOf(stage) + step, { gradient, scores: scores[side]! }),
					weights,
				};
			});
		}
		if (isLast(spec, stage)) parts = parts.map((part, side) => finished(part, own[side]!));
	}
	const evaluation = { heldOutRecords: records / 5, together: NOISE / 50, alone: 1 };
	const said = [say("part", { ...parts[0]!, evaluation }), say("part", parts[1]!)];
	const answer = resultOf(spec, say("result", { parts: said })) as { weights: { coefficient: number }[] };
	const { value, standardError } = reference(columns, 0.8 * records);
	const offBy = Math.abs(answer.weights[2]!.coefficient - value) / standardError;
	return { offBy, warnings: warningsIn(answer).map(({ code }) => code), parts };
}

it.each([
	[1000, 0, 100],
	[1000, 0.5, 100],
	[10_000, 0.5, 200],
	[1000, 0.9, 500],
])(
	"converges on %i records with correlation %f in %i steps",
	{ tags: "slow" },
	async (records, correlation, steps) => {
		const { offBy, warnings } = await fitted(records, correlation, steps);
		expect(warnings).toEqual([]);
		expect(offBy).toBeLessThan(0.1);
	},
);

it("warns whenever a coefficient is more than half a standard error off", { tags: "slow" }, async () => {
	let wrong = 0;
	for (const correlation of [0.5, 0.9, 0.99, 0.998])
		for (const steps of [1, 10, 40, 160]) {
			const { offBy, warnings } = await fitted(2000, correlation, steps);
			if (offBy <= 0.5) continue;
			wrong++;
			expect(warnings, `${correlation}, ${steps} steps`).toContain("fit.not_converged");
		}
	expect(wrong).toBeGreaterThan(8);
});

it("warns of a column that both organizations hold", async () => {
	expect((await fitted(1000, 1, 100, "a")).warnings).toEqual(["fit.collinear"]);
});

it("warns of a derived column's missing indicator only if it is set", async () => {
	expect((await fitted(1000, 0, 100, "b", (b) => b)).warnings).toEqual([]);
	// The indicator follows from a column that has one value wherever it is not null.
	expect((await fitted(1000, 0, 100, "b", (b) => (b > 4 ? 9 : Number.NaN))).warnings).toEqual([
		"fit.collinear",
	]);
});

it("warns where the steps do not reach every record", async () => {
	expect((await fitted(20_000, 0, 31)).warnings).toEqual(["fit.not_converged", "fit.unused_records"]);
	expect((await fitted(20_000, 0, 32)).warnings).toEqual(["fit.not_converged"]);
});

it("shows the other organization neither the Gram matrix nor the gradient", async () => {
	const [, other] = (await fitted(1000, 0, 12)).parts;
	for (const secret of ["inverse", "stepSize", "meanGradient"]) expect(other).not.toHaveProperty(secret);
	expect(other!.decrement).toBeGreaterThan(0);
});

it.each([1, 2, 7, 100])("averages %i steps with weights that add up to 1", (steps) => {
	const weights = Array.from({ length: steps }, (_, step) => averagingWeight(step, steps));
	expect(weights.reduce((sum, weight) => sum + weight)).toBeCloseTo(1, 12);
});

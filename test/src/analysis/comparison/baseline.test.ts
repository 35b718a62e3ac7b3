import { expect, it } from "vitest";
import { baseline } from "#src/analysis/comparison/baseline/baseline.ts";
import { maxSampledRows } from "#src/analysis/comparison/localComparison.ts";
import { measure } from "#src/analysis/measures.ts";
import { unlistedCode } from "#src/data/features/buckets.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

const NUMBER = { kind: "number", bounds: [-1, 1] };
const random = seededRandomForTests(1);
const uniform = () => 2 * random() - 1;
const whole = (below: number) => Math.floor(random() * below);

/** A record's codes, followed by its label. */
type Draw = (row: number) => number[];

function byRule(labelOf: (a: number, b: number) => number): Draw {
	return () => {
		const [a, b] = [uniform(), uniform()];
		return [a, b, labelOf(a, b)];
	};
}

/** Trains on `rows` records, and scores 400 others. */
async function fitted(
	classes: number,
	rows: number,
	draw: Draw,
	{
		columns = { a: NUMBER, b: NUMBER } as object,
		tested = draw,
		rowsPerPerson = 1,
		signal = new AbortController().signal,
	} = {},
) {
	const { features } = registeredSchemaShape.parse({
		name: "test",
		features: { scale: "symmetric", columns },
	});
	const drawn = (length: number, one: Draw) => {
		const records = Array.from({ length }, (_, row) => one(row));
		return {
			codes: Float64Array.from(records.flatMap((record) => record.slice(0, -1))),
			labels: Float64Array.from(records, (record) => record.at(-1)!),
			persons: Int32Array.from(records, (_, row) => row / rowsPerPerson),
		};
	};
	const [train, test] = [drawn(rows, draw), drawn(400, tested)];
	const { learner, outputs } = await baseline(
		{ encoder: new FeatureEncoder(features), classes },
		train,
		test.codes,
		signal,
	);
	const { auc, r2 } = measure({ classes, outputs, labels: test.labels });
	return { learner, score: (auc ?? r2)! };
}

it("recovers a linear rule, also beyond the schema's bounds", async () => {
	const columns = { a: { kind: "number", bounds: [0, 0.1] }, b: NUMBER };
	const { learner, score } = await fitted(
		0,
		100,
		byRule((a, b) => 3 + 2 * a - b),
		{ columns },
	);
	expect(learner).toBe("ridge regression");
	expect(score).toBeGreaterThan(0.999);
});

it("ranks three classes", async () => {
	expect(
		(
			await fitted(
				3,
				150,
				byRule((a, b) => (a > 0.3 ? 0 : b > 0 ? 1 : 2)),
			)
		).score,
	).toBeGreaterThan(0.95);
});

it("takes trees for an interaction", async () => {
	const { learner, score } = await fitted(
		2,
		400,
		byRule((a, b) => Number(a * b > 0)),
	);
	expect(learner).toBe("boosted trees");
	expect(score).toBeGreaterThan(0.97);
});

it("learns from a cell being missing", async () => {
	const draw = () => (random() < 0.5 ? [Number.NaN, 1] : [uniform(), 0]);
	expect((await fitted(2, 100, draw, { columns: { a: { ...NUMBER, missing: 0 } } })).score).toBe(1);
});

it("learns a peak that moves on two days of the week", { tags: "slow" }, async () => {
	const draw = () => {
		const [day, hour] = [19_000 + whole(700), whole(24)];
		return [day + hour / 24, Number(Math.abs(hour - (day % 7 < 2 ? 14 : 8)) < 3)];
	};
	const columns = { at: { kind: "timestamp", bounds: ["2020-01-01", "2030-01-01"] } };
	expect((await fitted(0, 700, draw, { columns })).score).toBeGreaterThan(0.9);
});

it.each([
	["texts", { kind: "category", values: [], codes: true }, unlistedCode],
	["numbers", { kind: "number", bounds: [0, 5000], codes: true }, (code: number) => code],
])("takes the bucket of coded %s as one category", { tags: "slow" }, async (_, code, codeOf) => {
	const effects = Array.from({ length: 150 }, uniform);
	const draw = () => {
		const which = whole(effects.length);
		return [codeOf(17 * which), effects[which]! + 0.1 * uniform()];
	};
	expect((await fitted(0, 1500, draw, { columns: { code } })).score).toBeGreaterThan(0.95);
});

it("does not take remembering a person for skill", { tags: "slow" }, async () => {
	const person = byRule((a) => a + 2 * uniform());
	const persons = Array.from({ length: 30 }, (_, at) => person(at));
	const { score } = await fitted(0, 750, (row) => persons[Math.floor(row / 25)]!, {
		rowsPerPerson: 25,
		tested: person,
	});
	expect(score).toBeGreaterThan(-0.1);
});

it.each([1, 30])("is at chance level on %i records of one class", async (rows) => {
	const tested = byRule((a) => Number(a > 0));
	expect(
		await fitted(
			2,
			rows,
			byRule(() => 0),
			{ tested },
		),
	).toEqual({ learner: "constant", score: 0.5 });
});

it("fits the rows of a single person, which cannot be validated", async () => {
	expect(
		(
			await fitted(
				2,
				50,
				byRule((a) => Number(a > 0)),
				{ rowsPerPerson: 50 },
			)
		).score,
	).toBeGreaterThan(0.9);
});

it("stops when it is called off", async () => {
	await expect(
		fitted(
			0,
			50,
			byRule((a) => a),
			{ signal: AbortSignal.abort() },
		),
	).rejects.toThrow("aborted");
});

it("samples fewer rows of a wide table, and of many classes", () => {
	expect([maxSampledRows(50, 1), maxSampledRows(51, 1)]).toEqual([200_000, 196_078]);
	expect([maxSampledRows(100, 4), maxSampledRows(100, 5)]).toEqual([100_000, 80_000]);
});

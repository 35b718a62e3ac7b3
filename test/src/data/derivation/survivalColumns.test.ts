/** How a job's `time` and `event` become a label. */
import { describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { RecordShaper } from "#src/data/columns.ts";
import { sourceColumnsOf } from "#src/data/derivation/derivationText.ts";
import { ChunkDeriver } from "#src/data/derivation/deriveChunk.ts";
import { derivationKeysOf, effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { datasetSchemaShape, type EffectiveSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { decodeTime, isEvent } from "#src/data/survivalLabel.ts";
import { modelChoices } from "#src/techniques/training/job/plannedJob.ts";

const YES_NO = { kind: "yes-no", missing: "no" };
const category = (...values: string[]) => ({ kind: "category", values });
const number = (...bounds: number[]) => ({ kind: "number", bounds });

function register(status: object) {
	const columns = { age: number(0, 110), days: { ...number(0, 100), missing: 50 }, status };
	return registeredSchemaShape.parse({ name: "cohort", features: { scale: "symmetric", columns } });
}

function derive(status: object, keys: object = {}) {
	const all = derivationKeys.parse({ time: "days", event: "status", ...keys });
	return effectiveSchema(register(status), all, "model") as EffectiveSchema;
}

/** Returns the time and the event of each row that is kept, as a model receives them. */
function read(schema: EffectiveSchema, rows: readonly (readonly [days: number, status: number])[]) {
	const columns = [rows.map(() => 60), rows.map(([days]) => days), rows.map(([, status]) => status)];
	const deriver = new ChunkDeriver(schema);
	const chunk = deriver.derive({
		rows: rows.length,
		columns: columns.map((codes) => Float64Array.from(codes)),
		labels: new Float64Array(rows.length),
	});
	const shaper = new RecordShaper({ name: "cohort", columns: deriver.columns }, schema);
	return Array.from(chunk.labels, (_, row) => {
		const label = shaper.shape(chunk, row, row, new Float32Array(shaper.width));
		return [decodeTime(label), isEvent(label)];
	});
}

const readEvents = (schema: EffectiveSchema, codes: number[]) =>
	read(
		schema,
		codes.map((code) => [1, code]),
	).map(([, hasEvent]) => hasEvent);

describe("the time", () => {
	it("may be zero, and is censored above its bound", () => {
		const rows = [
			[0, 1],
			[0, 0],
			[7.5, 1],
			[100, 1],
			[101, 1],
		] as const;
		expect(read(derive(YES_NO), rows)).toEqual([
			[0, true],
			[0, false],
			[7.5, true],
			[100, true],
			[100, false],
		]);
	});

	it("leaves out a row if it is missing or negative, as a missing event does, although both have a replacement", () => {
		expect(
			read(derive(YES_NO), [
				[Number.NaN, 1],
				[-1, 1],
				[5, Number.NaN],
				[6, 0],
			]),
		).toEqual([[6, false]]);
	});
});

describe("the event", () => {
	it.each([
		[number(0, 1), [0, 1, 2], [false, true]],
		[category("1", "0"), [0, 1, -1], [true, false]],
		[category("Alive", "Dead"), [0, 1], [false, true]],
	])("needs no value in %j", (status, codes, events) => {
		expect(readEvents(derive(status), codes)).toEqual(events);
	});

	it.each([category("1", "2"), category("0", "1", "2"), category("a", "b"), number(1, 2), number(0, 2)])(
		"is not guessed in %j",
		(status) => expect(() => derive(status)).toThrow("Write status=VALUE"),
	);

	it("can be one value, and all others are then censored", () => {
		const named = derive(category("0", "1", "2"), { event: "Status = '2'" });
		expect(named.label).toMatchObject({ event: "status=2" });
		expect(readEvents(named, [0, 1, 2, -1, Number.NaN])).toEqual([false, false, true, false]);
		expect(readEvents(derive(number(1, 2), { event: "status=2" }), [1, 2])).toEqual([false, true]);
	});

	it("can be a derived condition, whose sources are then no features", () => {
		const schema = derive(number(0, 2), { event: "ended", derive: { ended: { expression: "status > 0" } } });
		expect(readEvents(schema, [0, 1, 2])).toEqual([false, true, true]);
		expect(columnsOf(schema.features).map(({ name }) => name)).toEqual(["age"]);
		expect(sourceColumnsOf(schema)).toEqual(["age", "days", "status"]);
	});
});

it("a schema's keys rebuild it", () => {
	const schema = derive(category("1", "2"), { event: "status=2", horizons: [10, 100] });
	expect(effectiveSchema(schema.derivation.from, derivationKeysOf(schema), "model")).toEqual(schema);
});

it.each([
	[{ event: undefined }, "both a time and an event"],
	[{ label: "age" }, "Remove the label"],
	[{ time: "status" }, "must be a number"],
	[{ event: "days" }, "different columns"],
	[{ event: "status>1" }, "derive a column"],
	[{ event: "status=3" }, "is not a value of status"],
	[{ features: ["age", "status"] }, "the time or the event"],
	[{ horizons: [101] }, "censored at 100"],
	[{ time: undefined, event: undefined, horizons: [1] }, "only a survival model"],
])("%j is refused", (keys, message) => {
	expect(() => derive(category("0", "1"), keys)).toThrow(message);
});

it("a dataset cannot be registered with a survival label", () => {
	const { derivation: _, ...schema } = derive(YES_NO);
	expect(datasetSchemaShape.safeParse(schema).error?.message).toContain("data.time and data.event");
});

describe("a job with a time and an event", () => {
	const data = { set: "cohort", description: register(YES_NO), time: "days", event: "status" };
	const resolve = (keys: object) =>
		resolveSpecification(checkAnyJob({ name: "job", data, privacy: { epsilon: 1 }, ...keys }));

	it("has no learning curve", () => {
		const spec = resolve({ model: { kind: "additive" } });
		expect(spec).toMatchObject({ training: { finalEvaluationShare: 1, finalMetrics: "full" } });
		expect(() => resolve({ model: { kind: "additive" }, training: { finalEvaluationShare: 0.8 } })).toThrow(
			"Remove training.finalEvaluationShare",
		);
	});

	it.each(["linear_regression", "multilayer_perceptron", "boosted_trees", "explainable_boosting"])(
		"cannot train %s",
		(kind) => {
			expect(() => resolve({ model: { kind } })).toThrow("cannot predict a time to an event");
			expect(() => modelChoices({ schema: derive(YES_NO), model: { kind } })).toThrow("Leave out --model");
		},
	);

	it("is planned as an additive model only", () => {
		expect(new Set(modelChoices({ schema: derive(YES_NO) }).map(({ model }) => model.kind))).toEqual(
			new Set(["additive"]),
		);
	});
});

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import { Tally } from "#src/learning/measures/tally.ts";
import { type CellLayout, type CellRule, VALUE_STEPS as F } from "#src/privacy/kernel/cells.ts";
import { encodeCells } from "#src/privacy/kernel/encodeCells.ts";
import { mergeCells, sumCells } from "#src/privacy/kernel/sumCells.ts";
import { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { tallyRule } from "#src/techniques/evaluation/tallyRule.ts";
import { planQuery } from "#src/techniques/queries/plan.ts";
import { openUnit } from "#src/techniques/queries/queryCells.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { sumRecords } from "#src/techniques/queries/streamedSums.ts";
import { STEPS } from "#src/techniques/training/evaluation/exactEvaluation.ts";
import { planFinalEvaluation } from "#src/techniques/training/evaluation/finalEvaluation.ts";
import { startQualitySum } from "#src/techniques/training/quality/qualitySum.ts";
import { VISITS } from "../../techniques/queries/visitsForTests.ts";

const sections = [{ length: 3 }, { length: 3 }];
const ONE_ROW = { kind: "rows", sections, grain: 1, l1: 1, l2Squared: 1, lInfinity: 1 } as const;
const ROWS = { ...ONE_ROW, l1: 4, l2Squared: 6, lInfinity: 2 };
const NORM = { kind: "norm", sections, grain: 1, squaredNorm: 2, cells: 3 } as const;
const MAPPED = {
	...NORM,
	sections: [
		{ length: 3, weight: 0.5 },
		{ length: 3, isRunning: true },
	],
};
const GRID = { scale: 64, coordinateBound: 2 ** 40 };
const PERSONS = { reads: ["heldOut"], isByPerson: true } as const;
const MISUSE = expect.objectContaining({ code: "privacy.misuse" });

/** Each row names a cell, and the rows to add to it. */
const asWritten: CellRule<"terms">["open"] =
	({ terms }, add) =>
	(rows) => {
		for (let row = 0; row < rows; row++) add(terms[2 * row]!, terms[2 * row + 1]! * F);
	};

function sumPersons(layout: CellLayout, persons: number[][], open = asWritten) {
	const starts = [0];
	for (const terms of persons) starts.push(starts.at(-1)! + terms.length / 2);
	const sum = sumCells({ layout, open }, { terms: 2 }, PERSONS);
	sum.add({
		rows: starts.at(-1)!,
		personStarts: Uint32Array.from(starts),
		fields: { terms: persons.flat() },
	});
	return sum.result();
}

describe("whatever a unit adds", () => {
	const term = fc.tuple(
		fc.constantFrom(0, 1, 2, 3, 4, 5, 6, -1, 0.5, Number.NaN),
		fc.oneof(
			fc.integer({ min: -3, max: 3 }),
			fc.nat(999).map((n) => n / 999),
			fc.double(),
		),
	);
	const person = fc.array(term, { minLength: 1, maxLength: 30, size: "max" }).map((terms) => terms.flat());

	it.each([ONE_ROW, ROWS, NORM, MAPPED])("it stays within the derived sensitivity: %j", async (layout) => {
		await fc.assert(
			fc.property(person, fc.array(person), (added, others) => {
				const { integers, l1, l2 } = encodeCells(sumPersons(layout, [added, ...others]), GRID, true);
				const without = encodeCells(sumPersons(layout, others), GRID, true).integers;
				const moved = integers.map((value, i) => Math.abs(value - without[i]!));
				expect(Math.hypot(...moved)).toBeLessThanOrEqual(l2 * (1 + 1e-15));
				for (const part of [moved.slice(0, 3), moved.slice(3)])
					expect(part.reduce((a, b) => a + b)).toBeLessThanOrEqual(l1?.each ?? Infinity);
			}),
			{ seed: 1 },
		);
	});

	it.each<[string, CellLayout, number[], number[]]>([
		["one row", ONE_ROW, [0, 1 + 1 / F, 1, 1, 2, 1 / F], [0, 1, 0]],
		["a cell's rows", { ...ROWS, l2Squared: 99 }, [0, 2, 0, 1 / F], [2, 0, 0]],
		["a section's rows", { ...ROWS, l2Squared: 99 }, [0, 2, 1, -2, 2, 1 / F], [2, -2, 0]],
		["their squares", ROWS, [0, 2, 1, 2, 1, 1, 2, 1], [2, 1, 1]],
		["the norm", NORM, [0, 1, 1, -1, 2, 1 / F], [1, -1, 0]],
		["the cells", { ...NORM, cells: 2 }, [0, 0.5, 1, 0.5, 2, 0.5], [0.5, 0.5, 0]],
		["one cell", NORM, [0, 1, 0, 1 / F], [1, 0, 0]],
		["the grain", { ...NORM, grain: 8 }, [0, 15 / F], [8 / F, 0, 0]],
	])("the cap on %s holds at its edge, anew for each unit", (_, layout, terms, expected) => {
		const { totals } = sumPersons(layout, [terms, terms]);
		expect(Array.from(totals.slice(0, 3), (total) => total / F / 2)).toEqual(expected);
	});
});

describe("a rule", () => {
	it("sees no row of another unit, and fails for one unit alone", () => {
		const seen: string[] = [];
		sumPersons(ROWS, [new Array(8).fill(7), new Array(6).fill(8), [9, 9]], ({ terms }) => () => {
			if (terms[0]! > 1) seen.push(terms.join(""));
			throw new Error("failed");
		});
		expect(seen).toEqual(["77777777", "88888800", "99"]);
	});

	it("is refused before any record if it fills a gap from the unit before", () => {
		let last = 0;
		const open: typeof asWritten =
			({ terms }, add) =>
			() => {
				last = Number.isNaN(terms[1]) ? last : terms[1]!;
				add(0, last);
			};
		expect(() => sumCells({ layout: ROWS, open }, { terms: 2 }, PERSONS)).toThrow(MISUSE);
	});

	it("is refused before any record if it keeps a maximum", () => {
		let largest = 1;
		const open: typeof asWritten =
			({ terms }, add) =>
			() => {
				if (terms[1]! > largest) largest = terms[1]!;
				add(0, (F * terms[1]!) / largest);
			};
		expect(() => sumCells({ layout: ROWS, open, landmarks: { terms: [] } }, { terms: 2 }, PERSONS)).toThrow(
			MISUSE,
		);
	});

	it("is refused before any record if a landmark reaches its state", () => {
		const open: typeof asWritten = ({ terms }, add) => {
			let group = -1;
			return () => {
				if (terms[0] === 2021) group = 0;
				add(group, F);
			};
		};
		expect(() =>
			sumCells({ layout: ROWS, open, landmarks: { terms: [2021] } }, { terms: 2 }, PERSONS),
		).toThrow(MISUSE);
	});
});

describe("a sum", () => {
	const sum = () => sumPersons(ROWS, [[0, 1]]);

	it("merges with another shard's, across threads", () => {
		expect(mergeCells(sum(), structuredClone(sum()))).toEqual(
			sumPersons(ROWS, [
				[0, 1],
				[0, 1],
			]),
		);
		expect(encodeCells({ ...sum(), units: 2 ** 30 }, GRID, true).integers[0]).toBe(64);
	});

	it.each<[string, () => unknown]>([
		["a shard with other caps", () => mergeCells(sum(), sumPersons(ONE_ROW, []))],
		["a shard of another partition", () => mergeCells(sum(), { ...sum(), reads: ["train"] })],
		["another unit of privacy", () => encodeCells(sum(), GRID, false)],
		["a scale that is no power of two", () => encodeCells(sum(), { ...GRID, scale: 3 }, true)],
		["a clamp between integers", () => encodeCells(sum(), { ...GRID, coordinateBound: 9.5 }, true)],
		["more rows than add up exactly", () => encodeCells({ ...sum(), units: 2 ** 30 + 1 }, GRID, true)],
		["a cap that is no number", () => sumPersons({ ...ROWS, l1: Number.NaN }, [])],
	])("refuses %s", (_, misuse) => expect(misuse).toThrow(MISUSE));
});

describe("no cap cuts a term, and no plan allows for less, in", () => {
	const who = { participants: 3, corruption: 0, minimumSurvivors: 3, largestSize: 1000 };
	const value = fc.oneof(
		fc.nat(100).map((n) => n / 100),
		fc.constantFrom(0, 1, Number.NaN),
		fc.double(),
	);
	const values = fc.array(value, { minLength: 1, maxLength: 9 });
	const [x, by] = [
		{ column: "age", bounds: [-0.5, 1] },
		{ column: "age", edges: [0, 0.2, 0.7, 1] },
	];

	it.each<[object, object?]>([
		[{ kind: "count" }],
		[{ kind: "sum", ...x }],
		[{ kind: "variance", ...x }],
		[{ kind: "quantiles", ...x, levels: 3 }],
		[{ kind: "columns", columns: [{ column: "age", grid: "magnitudes" }] }],
		[
			{ kind: "histogram", by },
			{ cellsPerPerson: 2, rowsPerCell: 3 },
		],
	])("the query %j", async (query, limits = {}) => {
		const bounds = fc.integer({ min: 1, max: 7 });
		await fc.assert(
			fc.property(values, bounds, (ages, rowsPerPerson) => {
				const spec = parseQuerySpec({
					...query,
					privacy: { noiseMultiplier: 2, unit: "person", rowsPerPerson, ...limits },
				});
				const [features, rows] = [Float64Array.from(ages), ages.length];
				const dataset = {
					features,
					labels: features,
					rows,
					columns: ["age"],
					labelNames: [],
					personStarts: Uint32Array.of(0, rows),
				};
				const records = { dataset, label: { kind: "none" } } as const;
				// Both draw the same rows, however many words the made-up units take.
				const words = new RandomWords((target) => target.fill(0));
				const sum = sumRecords(records, spec, { words });

				const uncapped = new Float64Array(sum.totals.length);
				const add = (cell: number, steps: number) => {
					uncapped[cell]! += steps;
				};
				openUnit(records, spec, add, words)(rows);
				expect(sum.totals.join()).toBe(uncapped.join());
				const { encoding } = planQuery(spec, who);
				expect(encodeCells(sum, encoding, true).l2).toBeLessThanOrEqual(encoding.sensitivity);
			}),
			{ seed: 2, numRuns: 40 },
		);
	});

	it.each([0, 2, 5])("the tallies of %i classes", async (classes) => {
		const [quality, width] = [{ classes, width: 1 }, classes > 2 ? classes : 1];
		const shape = {
			classes,
			bounds: [0, 1],
			scoreBins: 16,
			groups: 0,
			sites: 1,
			hasReference: true,
			isFull: true,
		} as const;
		const plan = planFinalEvaluation(
			{ mechanism: "distributed_gaussian", epsilon: 1, unit: "person" },
			who,
			3,
			0,
			quality,
		);
		await fc.assert(
			fc.property(values, (said) => {
				const rows = said.length;
				const outputs = Array.from({ length: rows * width }, (_, i) => said[i % rows]!);
				const labels = said.map((_, row) => (classes === 0 ? row / rows : row % classes));
				const fields = { outputs, labels, reference: outputs.toReversed(), codes: [], labelCodes: [] };
				const [predictions, personStarts] = [{ classes, outputs, labels }, Uint32Array.of(0, rows)];
				const reference = { ...predictions, outputs: fields.reference };

				const question = { shape, site: 0, by: undefined, models: [{}, {}] as never, rowsPerPerson: rows };
				const rule = tallyRule(question, { description: VISITS, columns: [] });
				const widths = { outputs: width, reference: width, labels: 1, codes: 0, labelCodes: 0 };
				const final = startQualitySum(quality, 0.3, true);
				const pairs = [
					[final, new QualityTally(quality, STEPS)],
					[sumCells(rule, widths, PERSONS), new Tally(shape, F)],
				] as const;
				for (const [sum, uncapped] of pairs) {
					sum.add({ rows, personStarts, fields });
					uncapped.add({ predictions, reference, personStarts, site: 0, centre: 0.3 });
					expect(sum.result().totals.join()).toBe(uncapped.sums.map((total) => total * F).join());
				}
				expect(encodeCells(final.result(), { ...GRID, scale: plan.scale }, true).l2).toBeLessThanOrEqual(
					plan.sensitivity,
				);
			}),
			{ seed: 3, numRuns: 50 },
		);
	});
});

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { bucketOfText, unlistedCode } from "#src/data/features/buckets.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { additiveStateSchema, encodeAdditiveState } from "#src/techniques/training/additive/additiveState.ts";
import type { Axis } from "#src/techniques/training/additive/cells/axes.ts";
import { newGroup } from "#src/techniques/training/additive/cells/groups.ts";
import { networkOf } from "#src/techniques/training/additive/network.ts";
import { scorerOf } from "#src/techniques/training/additive/scorer.ts";
import { shapesOf } from "#src/techniques/training/additive/terms.ts";
import { cellsFor, PHASES } from "#src/techniques/training/job/additiveChoice.ts";
import { additiveSum, rowAt } from "../exactSums.ts";
import {
	batchOf,
	drawsOf,
	explained,
	fitted,
	jobOf,
	numbers,
	predictions,
	specOf,
	TWO_CLASSES,
} from "./fitting.ts";

const NUMBER = { column: "y", kind: "number", bounds: [-100, 100] };
const THREE_CLASSES = { ...TWO_CLASSES, classes: ["a", "b", "c"] };
const TEXT = { name: "procedure", kind: "category", values: [], codes: true };
const WHOLE = { name: "clinic", kind: "number", bounds: [0, 1000], missing: 0, codes: true };
const TIME = { name: "at", kind: "timestamp", bounds: ["2020-01-01", "2025-01-01"], missing: "2022-01-01" };
const FLAG = { name: "flag", kind: "yes-no", missing: "no" };
const SLOW = { tags: "slow", timeout: 120_000 };

const keysOf = (cells = 512) => ({
	model: { kind: "additive", cells },
	training: { rounds: 50 },
	privacy: { epsilon: 2, samplingRate: 1 },
});
const textCode = (code: number) => unlistedCode(bucketOfText(`K${code}`));
/** An effect that no curve follows. */
const jagged = (code: number) => ((code * code * 37) % 11) / 3 - 1.5;
const keptKinds = ({ additive }: ReturnType<typeof fitted>) =>
	additive.cells!.kept.map(({ axes }) => axes.map(({ kind }) => kind).join(" × "));

type Draws = ReturnType<typeof drawsOf>;

function rowsOf(count: number, row: (draws: Draws) => number[], seed = 1): number[][] {
	const draws = drawsOf(seed);
	return Array.from({ length: count }, () => row(draws));
}

describe("an additive model with cells", () => {
	const CASES: [string, object[], (draws: Draws) => number[], string][] = [
		[
			"codes that are texts",
			[TEXT, ...numbers(1, [-9, 9])],
			({ uniform, normal }) => {
				const [code, x] = [Math.floor(60 * uniform()), normal()];
				return [textCode(code), x, jagged(code) + 0.3 * x + 0.2 * normal()];
			},
			"buckets",
		],
		[
			"codes that are numbers",
			[WHOLE, ...numbers(1, [-9, 9])],
			({ uniform, normal }) => {
				const [code, x] = [Math.floor(40 * uniform()), normal()];
				return [101 + 7 * code, x, jagged(code) + 0.3 * x + 0.2 * normal()];
			},
			"buckets",
		],
		[
			"a peak that moves on weekends",
			[TIME],
			({ uniform, normal }) => {
				const [day, hour] = [19_000 + Math.floor(700 * uniform()), Math.floor(24 * uniform())];
				const peak = new Date(day * 864e5).getUTCDay() % 6 === 0 ? 16 : 8;
				return [day + (hour + 0.5) / 24, 3 * Math.exp(-(((hour - peak) / 3) ** 2)) + 0.2 * normal()];
			},
			"inputs × inputs",
		],
		[
			"two columns that have no effect alone",
			[...numbers(1, [-9, 9]), FLAG],
			({ uniform, normal }) => {
				const [x, flag] = [normal(), Number(uniform() < 0.5)];
				return [x, flag, (2 * flag - 1) * (Math.abs(x) - 0.8) + 0.1 * normal()];
			},
			"inputs",
		],
	];

	it.each(CASES)("learns %s, which one without cells misses", SLOW, async (_, columns, row, kind) => {
		const scoreOf = async (keys: object) => {
			const job = jobOf(columns, NUMBER, keys);
			// The noise of 50 rounds on 12,000 records at epsilon 2.
			const found = fitted(job, batchOf(job, rowsOf(3000, row)), { sigma: 4 });
			const test = batchOf(job, rowsOf(1000, row, 2));
			return { found, score: explained(await predictions(job, found.parameters, test), test) };
		};
		const [rich, plain] = [
			await scoreOf(keysOf()),
			await scoreOf({ ...keysOf(), model: { kind: "additive" } }),
		];

		expect(keptKinds(rich.found).join()).toContain(kind);
		expect(rich.score).toBeGreaterThan(0.85);
		expect(plain.score).toBeLessThan(rich.score - 0.05);
	});

	it("keeps no codes and no table that have no effect", SLOW, () => {
		const job = jobOf([TEXT, WHOLE, ...numbers(2, [-9, 9])], NUMBER, keysOf());
		const rows = rowsOf(2000, ({ uniform, normal }) => {
			const x = normal();
			return [textCode(Math.floor(30 * uniform())), Math.floor(30 * uniform()), x, normal(), x + normal()];
		});
		expect(keptKinds(fitted(job, batchOf(job, rows), { sigma: 8 }))).toEqual([]);
	});

	it("keeps the most frequent codes if it has too few cells for all", SLOW, () => {
		const job = jobOf([TEXT], NUMBER, keysOf(64));
		const rows = rowsOf(2000, ({ uniform }) => {
			const code = uniform() < 0.5 ? Math.floor(20 * uniform()) : Math.floor(200 * uniform());
			return [textCode(code), jagged(code)];
		});
		const [{ axes }] = fitted(job, batchOf(job, rows), { sigma: 1 }).additive.cells!.kept as [never];
		const [{ buckets }] = axes as [{ buckets: number[] }];

		expect(buckets).toHaveLength(63);
		for (let code = 0; code < 20; code++) expect(buckets).toContain(bucketOfText(`K${code}`));
	});
});

describe.each([
	["a number", NUMBER, "none"],
	["three classes", THREE_CLASSES, "symmetric"],
])("the cells of %s", (_, label, scale) => {
	const job = jobOf(
		[TEXT, WHOLE, FLAG, ...numbers(2, [-100, 100], { missing: 70 })],
		label,
		keysOf(1024),
		scale,
	);
	const rows = rowsOf(800, ({ uniform, normal }) => {
		const [text, whole, flag] = [8, 6, 2].map((count) => Math.floor(count * uniform())) as [
			number,
			number,
			number,
		];
		const [a, b] = [normal(), normal()];
		const y = 2 * jagged(text) + jagged(whole) * (4 * flag - 1) + 3 * Math.abs(a) * Math.sin(2 * b);
		const gap = (value: number) => (uniform() < 0.05 ? Number.NaN : value);
		return [
			gap(textCode(text)),
			gap(whole),
			flag,
			gap(a),
			b,
			label === NUMBER ? y : Number(y > -1) + Number(y > 1),
		];
	});
	let cached: ReturnType<typeof fitted> | undefined;
	const found = () => (cached ??= fitted(job, batchOf(job, rows), { sigma: 0.1 }));

	it("are moved by at most the clipping norm by any one record", SLOW, async () => {
		const { states } = found();
		const record = fc.array(fc.oneof(fc.float(), fc.constantFrom(-1, 0, 1)), {
			minLength: job.terms.inputs + 1,
			maxLength: job.terms.inputs + 1,
		});
		const others = batchOf(job, rows.slice(0, 2));
		const property = fc.property(fc.nat(states.length - 1), record, (round, [first, ...features]) => {
			const both = {
				features: Float32Array.from([...features, ...others.features]),
				labels: Float32Array.from([first!, ...others.labels]),
				rows: 3,
			};
			const [without, including] = [others, both].map((one) => additiveSum(job, states[round]!, round, one));
			expect(including!.reduce((sum, value, i) => sum + (value - without![i]!) ** 2, 0)).toBeLessThanOrEqual(
				1 + 2 ** -18,
			);
		});
		await fc.assert(property, { seed: 1, numRuns: 200 });
	});

	it("end in a network that computes the same", SLOW, async () => {
		const { additive } = found();
		const [text, whole] = job.terms.codeColumns.map(({ firstBit }) => firstBit);
		const [a, b] = [1, 2].map((curve) => ({
			kind: "knots",
			curve,
			knots: shapesOf(job.terms, additive.quantiles)[curve]!.knots.slice(1),
		}));
		const ofText = {
			kind: "buckets",
			firstBit: text,
			buckets: [0, 1, 2].map((code) => bucketOfText(`K${code}`)),
		};
		const ofWhole = { kind: "buckets", firstBit: whole, buckets: [0, 3, 5] };
		const flag = {
			kind: "inputs",
			inputs: [new FeatureEncoder(job.spec.data.description.features).layout[2]!.first],
		};
		const { normal } = drawsOf(5);
		const kept = [[ofText], [ofWhole], [a, b], [ofWhole, flag], [a, ofText]].map((axes) => {
			const group = newGroup(axes as Axis[], job.terms.outputs, 1);
			return { ...group, weights: group.weights.map(normal) };
		});
		// Only the network gives rare gaps their column's mean effect (gaps.test.ts).
		const state = { ...additive, cells: { tested: [], kept }, rareGaps: [] };
		const parameters = networkOf(job.model, job.terms, state);
		const unseen = [
			[textCode(99), 999, Number.NaN, 100, -100, 0],
			[Number.NaN, 0.5, 1, -100, Number.NaN, 0],
		];
		const test = batchOf(job, [...rows.slice(0, 200), ...unseen]);
		const { scores, score } = scorerOf(job.terms, state, state.average);
		const { slope, offsets } = state.calibration;

		for (const [row, output] of (await predictions(job, parameters, test)).entries()) {
			score(rowAt(test, row));
			const logits = scores.map((value, k) => slope * value + offsets[k]!);
			const total = logits.reduce((sum, logit) => sum + Math.exp(logit), 0);
			if (label === NUMBER)
				expect((output - state.label.center) / state.label.scale).toBeCloseTo(logits[0]!, 2);
			else expect(output).toBeCloseTo(Math.exp(logits[2]!) / total, 2);
		}
	});

	it("survive a restart in any round", SLOW, () => {
		for (const state of found().states) {
			expect(encodeAdditiveState(state)).toEqual(z.encode(additiveStateSchema, state));
			expect(additiveStateSchema.parse(encodeAdditiveState(state))).toEqual(state);
		}
	});

	it("give a finite model from noise alone, and if any phase is void", SLOW, () => {
		const isUsable = ({ parameters }: ReturnType<typeof fitted>) => parameters.every(Number.isFinite);
		expect(isUsable(fitted(job, batchOf(job, [])))).toBe(true);
		for (const phase of ["buckets", "codes", "joint", "tables"] as const) {
			const first = job.schedule[PHASES[PHASES.indexOf(phase) - 1]!];
			const isVoid = (round: number) => round >= first && round < job.schedule[phase];
			expect(isUsable(fitted(job, batchOf(job, rows.slice(0, 50)), { sigma: 0.1, isVoid }))).toBe(true);
		}
	});
});

describe("model.cells", () => {
	const withCells = (cells?: number) => specOf([TEXT, FLAG], NUMBER, { model: { kind: "additive", cells } });

	it("is from 64 to 4,096", () => {
		for (const cells of [64, 4096]) expect(withCells(cells).model).toMatchObject({ cells });
		for (const cells of [63, 4097]) expect(() => withCells(cells)).toThrow(/cells/);
	});

	it("grows with the records, and has room for tables from 3,000", () => {
		const schema = withCells(64).data.description;
		expect([100, 2999, 3000, 20_000, 1e7].map((records) => cellsFor(schema, records))).toEqual([
			64, 128, 512, 1216, 4096,
		]);
	});
});

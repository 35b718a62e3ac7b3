import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { networkOf } from "#src/techniques/training/additive/network.ts";
import { scorerOf } from "#src/techniques/training/additive/scorer.ts";
import { MAX_CURVES, PHASES } from "#src/techniques/training/job/additiveChoice.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import {
	decodeGlobalState,
	encodeGlobalState,
	withNetwork,
} from "#src/techniques/training/release/globalState.ts";
import { additiveSum, rowAt } from "../exactSums.ts";
import { TestFederation, WHO } from "../federation.ts";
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

const COLUMNS = [
	...numbers(2, [-100, 100], { missing: 70 }),
	{ name: "flag", kind: "yes-no", missing: "no" },
	{ name: "ward", kind: "category", values: ["a", "b"] },
];
const NUMBER = { column: "y", kind: "number", bounds: [-100, 100] };
const SHORT = { training: { rounds: 50 } };

/** The second column is mostly zero, so that its knots coincide. */
function rowsOf(count: number, isNumeric: boolean): number[][] {
	const { uniform, normal } = drawsOf(3);
	return Array.from({ length: count }, () => {
		const [x, flag, ward] = [normal(), uniform() < 0.5 ? 1 : 0, Math.floor(3 * uniform()) - 1];
		const sparse = uniform() < 0.7 ? 0 : 50 * uniform();
		const y = x * (1 + 2 * flag) + ward + sparse / 30 + 0.3 * normal();
		return [uniform() < 0.1 ? Number.NaN : x, sparse, flag, ward, isNumeric ? y : Number(y > 0)];
	});
}

const normOf = (values: Float64Array) => Math.hypot(...values);

describe.each([
	["a number", NUMBER],
	["classes", TWO_CLASSES],
])("the rounds of an additive model of %s", (_, label) => {
	const job = jobOf(COLUMNS, label, SHORT);
	const rows = rowsOf(300, label === NUMBER);
	const batch = batchOf(job, rows);
	const { states } = fitted(job, batch, { sigma: 1 });

	it("are moved by at most the clipping norm by any one person", async () => {
		const cell = fc.oneof(fc.float(), fc.float({ min: -2, max: 2 }));
		const width = job.terms.inputs;
		const person = fc.array(fc.array(cell, { minLength: width + 1, maxLength: width + 1 }), {
			minLength: 1,
			maxLength: 3,
		});
		const others = { ...batchOf(job, rows.slice(0, 2)), personStarts: Uint32Array.of(0, 1, 2) };
		const property = fc.property(fc.nat(states.length - 1), person, (round, own) => {
			// The person comes first, so that anything left in a buffer would reach the others.
			const both = {
				features: Float32Array.from([...own.flatMap((row) => row.slice(1)), ...others.features]),
				labels: Float32Array.from([...own.map((row) => row[0]!), ...others.labels]),
				rows: own.length + 2,
				personStarts: Uint32Array.of(0, own.length, own.length + 1, own.length + 2),
			};
			const [without, including] = [others, both].map((one) => additiveSum(job, states[round]!, round, one));
			expect(normOf(including!.map((value, i) => value - without![i]!))).toBeLessThanOrEqual(1 + 2 ** -20);
		});
		await fc.assert(property, { seed: 1, numRuns: 400 });
	});

	it("count a person's equal rows once", () => {
		const [once, thrice] = [1, 3].map((count) => ({
			...batchOf(job, Array(count).fill(rows[0])),
			personStarts: Uint32Array.of(0, count),
		}));
		for (const [round, state] of states.entries()) {
			const [one, other] = [once!, thrice!].map((person) => additiveSum(job, state, round, person));
			expect(normOf(one!)).toBeGreaterThan(0);
			expect(normOf(one!.map((value, i) => value - other![i]!))).toBeLessThan(1e-8);
		}
	});

	it("give a finite model from noise alone, and after any run of void rounds", () => {
		const isUsable = ({ parameters }: ReturnType<typeof fitted>) => parameters.every(Number.isFinite);
		for (let seed = 0; seed < 5; seed++) expect(isUsable(fitted(job, batchOf(job, []), { seed }))).toBe(true);
		for (const phase of PHASES) {
			const isVoid = (round: number) => round < Math.min(49, job.schedule[phase]);
			expect(isUsable(fitted(job, batchOf(job, rows.slice(0, 20)), { isVoid }))).toBe(true);
		}
	});

	it.each(["symmetric", "unit", "none"])(
		"end in a network that computes the same, at scale %s",
		async (scale) => {
			const scaled = jobOf(COLUMNS, label, SHORT, scale);
			const { additive: state } = fitted(scaled, batchOf(scaled, rows), { sigma: 1 });
			// Only the network gives rare gaps their column's mean effect (gaps.test.ts).
			const parameters = networkOf(scaled.model, scaled.terms, { ...state, rareGaps: [] });
			const test = batchOf(scaled, [...rows, [100, -100, 1, 0, 0], [-100, Number.NaN, Number.NaN, -1, 0]]);
			const { scores, score } = scorerOf(scaled.terms, state, state.average);
			const { slope, offsets } = state.calibration;

			expect(state.pairs.length).toBeGreaterThan(0);
			for (const [row, found] of (await predictions(scaled, parameters, test)).entries()) {
				score(rowAt(test, row));
				const [first, second] = scores.map((value, k) => slope * value + offsets[k]!);
				if (second === undefined)
					expect((found - state.label.center) / state.label.scale).toBeCloseTo(first!, 2);
				else expect(found).toBeCloseTo(1 / (1 + Math.exp(first! - second)), 2);
			}
		},
	);
});

it("learns through dropouts and restarts, with real noise", { tags: "slow", timeout: 60_000 }, async () => {
	const spec = specOf(COLUMNS, NUMBER, { ...SHORT, privacy: { epsilon: 20, samplingRate: 0.5 } });
	const rows = rowsOf(3000, true);
	const sites = [0, 1, 2, 3, 4].map((site) => {
		const train = {
			...batchOf({ spec }, rows.slice(600 * site, 600 * (site + 1))),
			columns: Array(9).fill(""),
			labelNames: [],
		};
		return { train, heldOut: train };
	});
	const federation = await TestFederation.create(spec, sites, { ...WHO, largestSize: 600 });
	for (let round = 0; round < spec.training.rounds; round++) {
		const lost = round % 2 === 0 ? [round % 5] : [];
		await federation.round(
			[0, 1, 2, 3, 4].filter((site) => !lost.includes(site)),
			lost,
		);
		const stored = decodeGlobalState(encodeGlobalState(federation.state), federation.plan.parameterCount);
		expect(stored.additive).toEqual(federation.state.additive);
		federation.state = stored;
	}

	const all = batchOf({ spec }, rows);
	expect(
		explained(
			await predictions(federation.plan, withNetwork(federation.plan, federation.state).parameters, all),
			all,
		),
	).toBeGreaterThan(0.6);
	await federation.dispose();
});

describe("the job of an additive model", () => {
	it.each([
		[{ privacy: { mechanism: "none" } }, /needs privacy.mechanism distributed_gaussian/],
		[{ training: { optimizer: "adam" } }, /needs training.optimizer automatic/],
		[{ training: { rounds: 49 } }, /at least 50 training.rounds/],
		[{ training: { calibration: false } }, /always calibrated/],
		[{ privacy: { epsilon: 2, unit: "client" } }, /unit record or person/],
		[{ robustness: { mode: "norm_bound" } }, /robustness.mode none/],
		[{ model: { kind: "additive", start: "0".repeat(64) } }, /without model.start/],
	])("is refused with %j", (keys, message) => {
		expect(() => specOf(COLUMNS, NUMBER, keys)).toThrow(message);
	});

	it("takes numbers up to its limit", () => {
		const modelWith = (count: number) => modelOf(specOf(numbers(count, [0, 2]), NUMBER));
		expect(modelWith(MAX_CURVES).inputs).toBe(MAX_CURVES);
		expect(() => modelWith(MAX_CURVES + 1)).toThrow(
			/more than 128 numeric and date columns.*linear_regression/,
		);
	});

	it("gives fractions only a line beyond that limit", () => {
		const termsWith = (count: number) =>
			jobOf([...numbers(count, [0, 1]), { name: "age", kind: "number", bounds: [0, 99] }], NUMBER).terms;
		expect(termsWith(MAX_CURVES - 1).curves).toHaveLength(MAX_CURVES);
		expect(termsWith(MAX_CURVES).curves).toMatchObject([{ input: MAX_CURVES }]);
		expect(termsWith(MAX_CURVES).direct).toHaveLength(MAX_CURVES);
	});
});

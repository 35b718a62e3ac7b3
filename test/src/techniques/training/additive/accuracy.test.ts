import { describe, expect, it } from "vitest";
import {
	batchOf,
	drawsOf,
	explained,
	fitted,
	type Job,
	jobOf,
	mean,
	numbers,
	predictions,
	TWO_CLASSES,
} from "./fitting.ts";

const numeric = (bounds: number[]) => ({ column: "y", kind: "number", bounds });
const sigmoid = (logit: number) => 1 / (1 + Math.exp(-logit));

/** Fits 4,000 generated rows, and predicts as many others. */
async function trial(
	job: Job,
	row: (draws: ReturnType<typeof drawsOf>) => number[],
	options?: Parameters<typeof fitted>[2],
) {
	const draws = drawsOf(7);
	const [rows, others] = [0, 1].map(() => Array.from({ length: 4000 }, () => row(draws)));
	const [train, test] = [batchOf(job, rows!), batchOf(job, others!)];
	const { additive, parameters } = fitted(job, train, options);
	return { state: additive, train, test, rows: others!, predicted: await predictions(job, parameters, test) };
}

describe("an additive model", { tags: "slow", timeout: 60_000 }, () => {
	it.each([1000, 100_000])("follows a long tail within bounds of %d", async (bound) => {
		const job = jobOf(numbers(3, [0, bound]), numeric([-bound, bound]));
		const { predicted, test } = await trial(job, ({ normal }) => {
			const amount = 10 * Math.exp(1.1 * normal());
			return [amount, 50 + 10 * normal(), 50 + 10 * normal(), amount + 9 * normal()];
		});
		// The generating model explains 0.9.
		expect(explained(predicted, test)).toBeGreaterThan(0.84);
	});

	it("follows a curve that no line does", async () => {
		const job = jobOf(numbers(2, [-50, 50]), numeric([-100, 100]));
		const { predicted, test } = await trial(job, ({ uniform, normal }) => {
			const x = 4 * uniform() - 2;
			return [x, normal(), x * x + 0.3 * normal()];
		});
		expect(explained(predicted, test)).toBeGreaterThan(0.85);
	});

	it("finds an interaction", async () => {
		const job = jobOf(numbers(4, [-50, 50]), numeric([-100, 100]));
		const { predicted, test, state } = await trial(job, ({ normal }) => {
			const x = [normal(), normal(), normal(), normal()];
			return [...x, x[0]! - x[2]! + 1.5 * x[0]! * x[2]!];
		});
		expect(state.pairs.map(({ first, second }) => [first, second].sort())).toContainEqual([0, 2]);
		// A sum of curves explains 0.47.
		expect(explained(predicted, test)).toBeGreaterThan(0.8);
	});

	it("gives a missing value and each category their own effect", async () => {
		const columns = [
			...numbers(1, [0, 1000], { missing: 500 }),
			{ name: "ward", kind: "category", values: ["a", "b"] },
		];
		const { predicted, test } = await trial(jobOf(columns, numeric([-100, 100])), ({ uniform, normal }) => {
			const [x, ward] = [uniform() < 0.3 ? Number.NaN : 5 + normal(), Math.floor(3 * uniform()) - 1];
			return [x, ward, (Number.isNaN(x) ? 3 : x) + 2 * ward * ward];
		});
		expect(explained(predicted, test)).toBeGreaterThan(0.95);
	});

	it("predicts the mean of costs that are mostly zero", async () => {
		const job = jobOf(numbers(2, [-50, 50]), numeric([0, 1e6]));
		const { predicted, train, test } = await trial(job, ({ uniform, normal }) => {
			const x = normal();
			return [x, normal(), uniform() < sigmoid(2 * x - 3.5) ? 1000 * Math.exp(0.5 * normal()) : 0];
		});
		// Encoded costs begin at -1.
		expect((mean(predicted) + 1) / (mean(train.labels) + 1)).toBeCloseTo(1, 0.5);
		expect(explained(predicted, test)).toBeGreaterThan(0.15);
	});

	it.each([1, 2, 3])("predicts the rate of a rare class (seed %d)", async (seed) => {
		const logitOf = (row: number[]) => row[0]! - 0.5 * row[1]! - 3.5;
		const { predicted, train, rows } = await trial(
			jobOf(numbers(4, [-50, 50]), TWO_CLASSES),
			({ uniform, normal }) => {
				const x = [normal(), normal(), normal(), normal()];
				return [...x, uniform() < sigmoid(logitOf(x)) ? 1 : 0];
			},
			{ seed },
		);
		expect(Math.abs(mean(predicted) / mean(train.labels) - 1)).toBeLessThan(0.15);
		expect(mean(predicted.map((risk, i) => Math.abs(risk - sigmoid(logitOf(rows[i]!)))))).toBeLessThan(0.02);
	});

	it("predicts the rate of the rarest of three classes from categories alone", async () => {
		const columns = ["a", "b"].map((name) => ({ name, kind: "category", values: ["p", "q", "r"] }));
		const job = jobOf(columns, { ...TWO_CLASSES, classes: ["0", "1", "2"] });
		const { predicted, rows } = await trial(job, ({ uniform }) => {
			const [a, b] = [Math.floor(3 * uniform()), Math.floor(3 * uniform())];
			return [a, b, uniform() < (a === 0 ? 0.2 : 0.02) ? 2 : b % 2];
		});
		expect(mean(predicted.filter((_, i) => rows[i]![0] === 0))).toBeCloseTo(0.2, 1);
		expect(mean(predicted.filter((_, i) => rows[i]![0] !== 0))).toBeLessThan(0.045);
	});

	it("learns although the last round of each phase is void", async () => {
		const job = jobOf(numbers(2, [-50, 50]), numeric([-100, 100]));
		const isVoid = (round: number) => Object.values(job.schedule).includes(round + 1);
		const row = ({ normal }: ReturnType<typeof drawsOf>) => {
			const x = normal();
			return [x, normal(), 3 * x];
		};
		const { predicted, test } = await trial(job, row, { isVoid });
		expect(explained(predicted, test)).toBeGreaterThan(0.95);
	});
});

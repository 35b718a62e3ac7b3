import { describe, expect, it } from "vitest";
import { scheduleOf } from "#src/techniques/mpc/execution/schedule.ts";
import { CLASSIFIER_L2 } from "#src/techniques/mpc/programs/training/logisticKeys.ts";
import { logisticRegression } from "#src/techniques/mpc/programs/training/logisticRegression.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { computeTogether } from "../../parties.ts";
import { runProgram } from "../clearProgram.ts";
import { runOnShares } from "../sharedProgram.ts";
import { shippedRecords } from "../shippedRecords.ts";

const { description, sites } = await shippedRecords("breast-cancer", 3);
const question = { positive: { column: "diagnosis", equals: "malignant" }, recordsPerSite: 190 };

interface Answer {
	readonly coefficients: readonly { readonly coefficient: number }[] | null;
	readonly intercept: number;
	readonly accuracy: number;
	readonly testedRecords: number;
}

/** Plain training with the sigmoid itself, on the same rows: on the same loss until it moves no more. */
function plainTraining(of: object, at: typeof sites, described: typeof description) {
	const choice = logisticRegression.schema.parse({ name: "logistic_regression", ...of });
	const given = at.map((records) => logisticRegression.inputs(choice, records, [], described));
	const width = given[0]!.training!.length / given[0]!.trainingTargets!.length;
	const rows = (kind: "training" | "testing") =>
		given.flatMap((site) =>
			Array.from(site[`${kind}Targets`]!, (target, row) => ({
				target,
				features: site[kind]!.subarray(width * row, width * (row + 1)).map((value) => value / 4096),
			})).filter(({ features }) => features.at(-1) === 1),
		);
	const model = new Float64Array(width);
	const score = (features: Float64Array, of: Float64Array = model) => {
		let sum = 0;
		for (let i = 0; i < width; i++) sum += features[i]! * of[i]!;
		return sum;
	};
	const training = rows("training");
	const [before, ahead] = [new Float64Array(width), new Float64Array(width)];
	// No step is longer than the curvature allows.
	const rate = 4 / Math.max(...training.map(({ features }) => score(features, features)));
	for (let step = 0; step < 4000; step++) {
		const gradient = ahead.map((value) => CLASSIFIER_L2 * value);
		for (const { features, target } of training) {
			const error = (1 / (1 + Math.exp(-score(features, ahead))) - target) / training.length;
			for (let i = 0; i < width; i++) gradient[i]! += error * features[i]!;
		}
		before.set(model);
		for (let i = 0; i < width; i++) {
			model[i] = ahead[i]! - rate * gradient[i]!;
			ahead[i] = model[i]! + 0.97 * (model[i]! - before[i]!);
		}
	}
	const testing = rows("testing");
	const right = testing.filter(({ features, target }) => score(features) >= 0 === (target === 1));
	const loss = (weights: Float64Array) =>
		training.reduce(
			(sum, { features, target }) =>
				sum + Math.log1p(Math.exp((1 - 2 * target) * score(features, weights))) / training.length,
			(CLASSIFIER_L2 / 2) * score(weights, weights),
		);
	const positives = training.filter(({ target }) => target === 1).length;
	const constant = new Float64Array(width).fill(Math.log(positives / (training.length - positives)), -1);
	return {
		accuracy: right.length / testing.length,
		/** 0 for the optimum, 1 for a model that ignores all features. */
		excessLoss: (weights: Float64Array) => (loss(weights) - loss(model)) / (loss(constant) - loss(model)),
	};
}

describe("the approximate solvers of logistic regression", () => {
	it.each([
		["breast-cancer", { column: "diagnosis", equals: "malignant" }, 120],
		["simulated-trial", { column: "outcome", equals: "died" }, 80],
		["digits-8x8", { column: "digit", equals: 0 }, 60],
		["spambase", { column: "type", equals: "spam" }, 80],
		["letter-recognition", { column: "lettr", equals: "H" }, 80],
	])(
		"newton matches the accuracy of plain training to within one held-out record: %s",
		{ tags: "slow" },
		async (name, positive, recordsPerSite) => {
			const given = await shippedRecords(name, 3, recordsPerSite);
			const asked = { positive, recordsPerSite, solver: "newton" };
			const { result } = runOnShares(logisticRegression, asked, given.sites, given.description);
			const plain = plainTraining(asked, given.sites, given.description);
			const { accuracy, testedRecords, coefficients, intercept } = result as Answer;
			expect(result).toMatchObject({ converged: null, warnings: [{ code: "fit.approximate" }] });
			expect(Math.round(Math.abs(accuracy - plain.accuracy) * testedRecords)).toBeLessThanOrEqual(1);
			// With a rare class, a constant model is as accurate on so few held-out records, and ten steps do not converge.
			const weights = Float64Array.of(...coefficients!.map(({ coefficient }) => coefficient), intercept);
			expect(plain.excessLoss(weights)).toBeLessThan(name === "letter-recognition" ? 0.2 : 0.03);
		},
	);

	it("is nearly as accurate for fewer messages", { tags: "slow" }, () => {
		const plain = plainTraining(question, sites, description).accuracy;
		const accuracy = (more: object) =>
			(
				runOnShares(
					logisticRegression,
					{ ...question, sigmoid: "narrow", l2: 0.01, ...more },
					sites,
					description,
				).result as Answer
			).accuracy;
		expect(Math.abs(accuracy({}) - plain)).toBeLessThan(0.03);
		expect(Math.abs(accuracy({ solver: "descent", batches: 4, steps: 16, rate: 2 }) - plain)).toBeLessThan(
			0.03,
		);
	});

	it("opens nothing of a training that diverged", () => {
		const { result, outputs } = runProgram(
			logisticRegression,
			{ ...question, solver: "descent", sigmoid: "narrow", rate: 8, steps: 30 },
			sites,
			description,
		);
		expect(result).toMatchObject({ coefficients: null, because: expect.stringContaining("diverged") });
		expect(outputs.coefficients!.every((value) => value === 0n)).toBe(true);
	});

	it("takes 12 rounds a step, and less than 3.5 MB a party for 16 steps on 1024 records of 32 features", {
		tags: "slow",
	}, () => {
		const features = Array.from({ length: 32 }, (_, i) => ({ column: `feature ${i}`, bounds: [0, 1] }));
		const schedules = [15, 16].map((steps) => {
			const circuit = new StageCircuit("p127", { parties: 3, contributors: 3, isPrivate: false });
			const choice = logisticRegression.schema.parse({
				...{ name: "logistic_regression", positive: { column: "a", equals: 1 }, features, heldOut: 0 },
				...{ recordsPerSite: 342, solver: "descent", sigmoid: "narrow" },
				...{ batches: 8, steps, rate: 0.5 },
			});
			logisticRegression.write(circuit, choice, description);
			return circuit.build();
		});
		const rounds = schedules.map((circuit) => scheduleOf(circuit).layers.length);
		expect(rounds[1]! - rounds[0]!).toBe(12);

		const circuit = schedules[1]!;
		const inputs = Array.from({ length: 3 }, (_, party) =>
			Object.fromEntries(
				circuit.instructions.flatMap((instruction, register) => {
					if (instruction.op !== "input" || instruction.party !== party) return [];
					const isTarget = instruction.name.endsWith("Targets");
					const value = (i: number) => (isTarget ? i % 2 : Math.round(4096 * Math.sin(i * i)));
					return [
						[instruction.name, Float64Array.from({ length: circuit.lengths[register]! }, (_, i) => value(i))],
					];
				}),
			),
		);
		let sent = 0;
		computeTogether(circuit, inputs, { onRound: (_, bytes) => (sent += bytes) });
		expect(sent).toBeLessThan(3.5e6);
	});
});

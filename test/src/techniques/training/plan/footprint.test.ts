import { describe, expect, it } from "vitest";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { digitsJob, type Overrides } from "../federation.ts";

const MODEL = { kind: "multilayer_perceptron", hidden: [512, 512] };

function plannedFor(participants: number, overrides: Overrides) {
	const spec = digitsJob({ model: MODEL, ...overrides });
	const who = { participants, corruption: 1, minimumSurvivors: participants - 1 };
	return planJob(spec, who) as SumPlan;
}

function footprint(participants: number, overrides: Overrides, facts: { rows?: number } = {}): number {
	return plannedFor(participants, overrides).footprintBytes({
		rows: 1000,
		columns: 64,
		participants,
		...facts,
	});
}

describe("the memory that a job is said to take", () => {
	it("does not grow with the cohort where inputs are added up as they arrive", () => {
		const plain = { robustness: { mode: "none" } };
		// The ring grows by a bit or two with the cohort, and nothing else does.
		expect(footprint(100, plain) / footprint(20, plain)).toBeLessThan(1.2);
	});

	it.each([25e6, 110e6])(
		"is below 28 bytes for each of %d parameters of a trainer, whoever leads",
		(parameters) => {
			const hash = "00".repeat(32);
			const model = { kind: "trainer", name: "large", code: hash, base: hash, start: hash };
			const layout = [["weights", [parameters]]];
			const description = {
				name: "held-v1",
				label: { kind: "class", column: "outcome", classes: ["home", "stays"] },
				features: { heldBy: "trainer" },
			};
			const data = { set: "held", description };
			for (const participants of [3, 5, 100])
				expect(footprint(participants, { model: { ...model, layout }, data })).toBeLessThan(
					28 * parameters + 2 ** 20,
				);
		},
	);

	it("has every input where they are screened, and every update where all see it", () => {
		const open = { privacy: { mechanism: "none" }, training: { expectedBatch: undefined } };
		const bounded = { ...open, robustness: { mode: "norm_bound" } };
		const inputs = (participants: number) => {
			const { length, modulusBits } = plannedFor(participants, bounded);
			return (participants * length * modulusBits) / 8;
		};
		expect(footprint(60, bounded) - footprint(20, bounded)).toBeGreaterThanOrEqual(inputs(60) - inputs(20));
		const shown = { ...open, robustness: { mode: "clear", rule: "coordinate_median", attackers: 1 } };
		const values = 64 * 512 + 512 * 512 + 512 * 10 + 512 + 512 + 10;
		expect(footprint(20, shown) - footprint(10, shown)).toBeGreaterThan(10 * 4 * values);
	});

	it("has what the common model's state holds beside the parameters: stored twice at once, and taken out", () => {
		const bytes = (overrides: Overrides) => footprint(5, overrides);
		const values = 64 * 512 + 512 * 512 + 512 * 10 + 512 + 512 + 10;
		const momentum = (value: number) => bytes({ training: { momentum: value } });
		expect(momentum(0.9) - momentum(0)).toBeGreaterThanOrEqual(3 * 4 * values);
		const open = { privacy: { mechanism: "none" }, robustness: { mode: "none" } };
		const by = (algorithm: string) =>
			bytes({ ...open, training: { algorithm, localBatch: 32, expectedBatch: undefined } });
		// The control variates of all, those of the site, and the changes of both that are summed.
		expect(by("scaffold") - by("fedavg")).toBeGreaterThanOrEqual((3 + 4) * 8 * values);
	});

	it("has the records of the site", () => {
		const more = footprint(5, {}, { rows: 101_000 }) - footprint(5, {}, { rows: 1000 });
		expect(more).toBe(100_000 * 65 * 4);
	});
});

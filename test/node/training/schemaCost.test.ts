import { expect, it } from "vitest";
import { Budgets } from "../../../node/budget/budgets.ts";
import { findSchemaCost } from "../../../node/training/train/schemaCost.ts";
import type { FieldSource } from "../../../src/data/fieldSources.ts";
import { gaussian } from "../../../src/privacy/accounting/events.ts";
import { gaussianNoiseMultiplier } from "../../../src/privacy/accounting/gaussian.ts";
import { PARTITIONS } from "../../../src/privacy/budget/records.ts";

const noiseMultiplier = gaussianNoiseMultiplier(0.5, 0.99e-7);

async function findCost(source: FieldSource, epsilon: number, delta = 1e-6) {
	const journal = { append: async () => 0 };
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon: 10, delta: 1e-5 } });
	await budgets.openAccount("visits");
	const costs = PARTITIONS.map((partition) => ({
		partition,
		event: gaussian(noiseMultiplier),
		extraDelta: 1e-10,
	}));
	await budgets.chargeForGood("visits", "schema-a", "admin", costs);
	return findSchemaCost(budgets.ledger, [{ source, field: "bounds", columns: ["age"] }], { epsilon, delta });
}

const MEASURED = { kind: "measured", release: "schema-a" } as const;

it("counts an earlier measurement toward a training's epsilon, up to half of it", async () => {
	expect(await findCost(MEASURED, 1)).toMatchObject({
		shares: { measurements: [{ release: "schema-a", epsilon: expect.closeTo(0.5, 6), delta: 1e-7 }] },
		warnings: [],
	});
	expect(await findCost(MEASURED, 0.99)).toEqual({
		warnings: [expect.stringContaining("more than epsilon 0.99")],
	});
});

it("does not count one whose thresholds do not fit a smaller delta", async () => {
	expect(await findCost(MEASURED, 4, 1e-9)).toEqual({
		warnings: [expect.stringContaining("larger epsilon or delta")],
	});
});

it("counts nothing for another member's measurement, and warns of fields without noise", async () => {
	expect(await findCost({ ...MEASURED, member: "Clinic A" }, 1)).toEqual({ warnings: [] });
	expect((await findCost({ kind: "exact" }, 1)).warnings).toEqual([
		expect.stringMatching(/not cover.*bounds \(age\)/),
	]);
});

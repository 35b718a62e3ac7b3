import { expect, it } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { findSchemaCost } from "#node/training/train/schemaCost.ts";
import type { FieldSource } from "#src/data/fieldSources.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";

/** @param epsilons of the measurements, by their IDs */
async function openLedger(epsilons: Record<string, number>) {
	const journal = { append: async () => 0 };
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon: 10, delta: 1e-5 } });
	await budgets.openAccount("visits");
	for (const [release, epsilon] of Object.entries(epsilons)) {
		const event = gaussian(gaussianNoiseMultiplier(epsilon, 0.99e-7));
		const costs = PARTITIONS.map((partition) => ({ partition, event, extraDelta: 1e-10 }));
		await budgets.chargeForGood("visits", release, "admin", costs);
	}
	return budgets.ledger;
}

async function findCost(source: FieldSource, epsilon: number, delta = 1e-6) {
	return findSchemaCost(
		await openLedger({ "schema-a": 0.5 }),
		[{ source, field: "bounds", columns: ["age"] }],
		{ epsilon, delta },
	);
}

const MEASURED = { kind: "measured", release: "schema-a" } as const;

it("counts an earlier measurement toward a training's epsilon, up to half of it", async () => {
	expect(await findCost(MEASURED, 1)).toMatchObject({
		shares: { measurements: [{ release: "schema-a", epsilon: expect.closeTo(0.5, 6), delta: 1e-7 }] },
		warnings: [],
	});
	expect(await findCost(MEASURED, 0.99)).toEqual({
		isWithinLimit: false,
		warnings: [expect.stringContaining("more than epsilon 0.99")],
	});
});

it("counts both measurements of a proposer that has reused the largest one that it may", async () => {
	const ledger = await openLedger({ own: 0.5, joint: 0.25 });
	const sources = ["own", "joint"].map((release) => ({
		source: { ...MEASURED, release },
		field: "bounds" as const,
		columns: ["age"],
	}));
	expect(findSchemaCost(ledger, sources, { epsilon: 1, delta: 1e-6 }).shares?.measurements).toHaveLength(2);
	expect(findSchemaCost(ledger, sources, { epsilon: 0.9, delta: 1e-6 }).isWithinLimit).toBe(false);
});

it("counts the members' measurement of version 0.4.0, and promises no limit for its other schemas", async () => {
	const [ledger, limit] = [await openLedger({ joint: 0.3 }), { epsilon: 1, delta: 1e-6 }];
	expect(findSchemaCost(ledger, undefined, limit, "joint")).toMatchObject({
		shares: { measurements: [{ release: "joint" }] },
		isWithinLimit: true,
	});
	expect(findSchemaCost(ledger, undefined, limit)).toEqual({ isWithinLimit: false, warnings: [] });
});

it("does not count one whose thresholds do not fit a smaller delta", async () => {
	expect(await findCost(MEASURED, 4, 1e-9)).toEqual({
		isWithinLimit: false,
		warnings: [expect.stringContaining("larger epsilon or delta")],
	});
});

it("counts nothing for another member's measurement, and warns of fields without noise", async () => {
	expect(await findCost({ ...MEASURED, member: "Clinic A" }, 1)).toEqual({
		isWithinLimit: true,
		warnings: [],
	});
	expect((await findCost({ kind: "exact" }, 1)).warnings).toEqual([
		expect.stringMatching(/not cover.*bounds \(age\)/),
	]);
});

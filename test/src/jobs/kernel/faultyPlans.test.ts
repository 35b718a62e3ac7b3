/** Plans and functions whose noise fits their charges, and which would still make a guarantee false. */
import { describe, expect, it, onTestFinished } from "vitest";
import type { RoundCharge } from "#src/jobs/charges.ts";
import { freezePrivacyKeys } from "#src/jobs/kernel/frozenKeys.ts";
import { mapFeatures } from "#src/jobs/kernel/rowSums.ts";
import type { WriteRow } from "#src/jobs/kernel/statistic.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { Allowance } from "#src/privacy/kernel/allowance.ts";
import type { CellRule } from "#src/privacy/kernel/cells.ts";
import { sumCells } from "#src/privacy/kernel/sumCells.ts";
import { training } from "#src/techniques/training/technique.ts";
import { openSite, planJob, tableOf } from "./site.ts";

const job = planJob({ model: "additive", training: { expectedBatch: undefined } });

it.each<[string, (charge: RoundCharge) => RoundCharge[]]>([
	["charges have one ID", (charge) => [charge, charge]],
	["states another cost", (charge) => [{ ...charge, stated: gaussian(1000) }]],
])("refuses a round, and charges nothing: %s", async (reason, change) => {
	const charges: typeof job.plan.charges = (facts) => job.plan.charges(facts).flatMap(change);
	const site = await openSite(
		{ ...job, plan: { ...job.plan, charges } },
		{ train: tableOf(40), heldOut: tableOf(10) },
	);
	onTestFinished(site.close);

	await expect(site.release(0)).rejects.toThrow(reason);
	expect(site.charged()).toEqual([]);
});

it("needs a batch that holds the rate times the largest declared size", () => {
	const plan = (declaredBatch: number) => () =>
		training.jobPlan(job.spec, job.participation, { ...job.planned, declaredBatch });
	expect(plan(100)).not.toThrow();
	expect(plan(99)).toThrow("no room for the declared sizes");
});

it("stops once the rounds' slack exceeds 2% of delta", async () => {
	const allowance = new Allowance({ epsilon: 1, delta: 1e-6 }, [], async () => []);
	for (const round of [0, 1, 1]) await allowance.spend(round, [], 0.99e-8);
	await expect(allowance.spend(2, [], 0.03e-8)).rejects.toThrow("delta that it states");
});

it("lets no plan change or replace the privacy keys", () => {
	const { query } = freezePrivacyKeys({ query: { privacy: { epsilon: 1 } } });
	expect(() => Object.assign(query.privacy, { epsilon: 2 })).toThrow(TypeError);
	expect(() => Object.assign(query, { privacy: {} })).toThrow(TypeError);
});

describe("a stale buffer", () => {
	it.each([true, false])("is always found without a record, if it stays where a flag is %s", (flag) => {
		for (let trial = 0; trial < 20; trial++) {
			let kept = 0;
			const write: WriteRow = ({ features }, into) => {
				if ((features[1] !== 0) !== flag) kept = 1 + features[0]!;
				into[0] = kept;
			};
			expect(() => mapFeatures(tableOf(0), 2, write)).toThrow("rows before it");
		}
	});

	function startSum(fromRows: number) {
		const rule: CellRule<"values"> = {
			layout: { kind: "rows", sections: [{ length: 1 }], grain: 1, l1: 1, l2Squared: 1, lInfinity: 1 },
			open(_, add) {
				let kept = 0;
				return (rows) => {
					if (rows >= fromRows) kept = rows;
					add(0, kept);
				};
			},
		};
		return sumCells(rule, { values: 1 }, { reads: ["train"], isByPerson: true });
	}

	it.each([2, 4])("is found without a record, if a person's row %d fills it", (rows) => {
		expect(() => startSum(rows)).toThrow("units before it");
	});

	it("causes no refusal that would show a larger person", () => {
		const sum = startSum(5);
		sum.add({ rows: 5, personStarts: Uint32Array.of(0, 5), fields: { values: [1, 2, 3, 4, 5] } });
		expect(sum.result().units).toBe(1);
	});
});

/** Jobs with `unit: client` against a budget per record. */
import { describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, traitsOf } from "#src/catalog/techniques.ts";
import { gaussian, leavesOf, poissonSampled } from "#src/privacy/accounting/events.ts";
import { gaussianEpsilon } from "#src/privacy/accounting/gaussian.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { organizationCosts, withUnit } from "#src/privacy/budget/units.ts";
import { planJob } from "../../catalog/jobPlan.ts";

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const privacy = { mechanism: "distributed_gaussian", unit: "client", epsilon: 8, delta: 1e-6 };
const terms = { epsilonLimit: 24, deltaLimit: 1e-6, composition: "planned", children: "sequential" } as const;

describe.each([
	["a network", { kind: "softmax_regression" }, { algorithm: "fedavg", rounds: 4 }],
	["trees", { kind: "boosted_trees" }, { rounds: 4 }],
])("%s per organization", (_, model, training) => {
	const file = {
		name: "job",
		technique: "federated_learning",
		data: { set: "digits-8x8" },
		model,
		training,
		privacy,
	};
	const spec = resolveSpecification(asProposed(checkAnyJob(file)));
	const plan = planJob(spec, WHO);
	const perRecord = (events: readonly Parameters<typeof leavesOf>[0][]) => {
		const leaves = events.flatMap((event) => leavesOf(event, 1));
		const squares = leaves.map(
			({ event, count }) => count / (event as { noiseMultiplier: number }).noiseMultiplier ** 2,
		);
		return gaussianEpsilon(1 / Math.sqrt(squares.reduce((a, b) => a + b)), 1e-6);
	};

	it("is admitted at twice the sensitivity", () => {
		expect(plan.total.map(({ event }) => Math.round(perRecord([event])))).toEqual([19, 19]);
	});

	it("charges the account that much, and keeps its own epsilon", () => {
		const ledger = new BudgetLedger();
		ledger.prepareChange({ type: "open", account: "digits", kind: "dataset", ...terms }, stamp);
		for (let round = 0; round < plan.rounds; round++) {
			const costs = withUnit(
				plan.charges({ round, level: 0, samplerDistance: 0, newCycles: 0 }),
				traitsOf(spec).promise,
			);
			const ids = { dataset: "digits", jobId: "job", round, attempt: 0 };
			ledger.prepareCharges(
				costs.map((cost) => ({ ...cost, ...ids, chargeId: `${round}/${cost.partition}` })),
				stamp,
			);
		}

		const restored = BudgetLedger.fromState(structuredClone(ledger.state));
		const own = restored.jobs.queries("digits", "job", 1e-6).map(({ event }) => perRecord([event]));
		expect(restored.totals.spent("digits").epsilon).toBeGreaterThan(19);
		expect(own).toEqual([expect.closeTo(8, 1), expect.closeTo(8, 1)]);
	});
});

it("refuses a cost per organization that was not converted", () => {
	const costs = [{ partition: "train", event: gaussian(1) }] as const;
	expect(() => withUnit(costs, { coversOrganization: true })).toThrow(/cost per record is unknown/);
	expect(() => organizationCosts(poissonSampled(0.5, gaussian(1)))).toThrow(/no cost per record/);
});

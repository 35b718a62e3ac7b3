/** Accounts and charges whose unit of privacy is the person. */
import * as fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { composed, gaussian, type PrivacyEvent } from "#src/privacy/accounting/events.ts";
import { RdpFilter } from "#src/privacy/accounting/filter.ts";
import { gaussianEpsilon, gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { auditLedger } from "#src/privacy/budget/audit.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { entryOf, type LedgerEntry, type Partition } from "#src/privacy/budget/records.ts";
import { type Protected, withUnit } from "#src/privacy/budget/units.ts";

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const opened = {
	composition: "adaptive",
	children: "sequential",
	epsilonLimit: 9,
	deltaLimit: 1e-5,
} as const;
const PERSON = { person: { sitesPerPerson: 1 } };
const TWO_SITES = { person: { sitesPerPerson: 2 } };
const [first, second] = [gaussian(2), gaussian(3)];

let entries: LedgerEntry[];
let ledger: BudgetLedger;
function reset(): void {
	ledger = new BudgetLedger();
	entries = [];
	change({ type: "open", account: "clinic", kind: "organization", ...opened });
	change({ type: "open", account: "visits", kind: "dataset", parent: "clinic", ...opened });
}
beforeEach(reset);

function change(record: ChangeRecord): void {
	entries.push(ledger.prepareChange(record, stamp));
}

const declarePerson = () => change({ type: "unit", account: "visits", unit: "person" });

type Events = Partial<Record<Partition, PrivacyEvent>>;

function requestsOf(events: Events, protects?: Protected, dataset = "visits") {
	const jobId = `job-${entries.length}`;
	const requests = (Object.entries(events) as [Partition, PrivacyEvent][]).map(([partition, event]) => ({
		...{ dataset, partition, event, jobId, round: 0, attempt: 0, extraDelta: 0 },
		chargeId: `${jobId}/${partition}`,
		...(protects?.coversOrganization && { stated: event }),
	}));
	return withUnit(requests, protects);
}

/** @returns the job's id */
function charge(...args: Parameters<typeof requestsOf>): string {
	const requests = requestsOf(...args);
	entries.push(...ledger.prepareCharges(requests, stamp));
	return requests[0]!.jobId;
}

function finalize(chargeId: string): void {
	entries.push(ledger.finalise(chargeId, stamp));
	ledger.apply(entries.at(-1)!);
}

/** The epsilon of events on the same rows, from the filter alone. */
function stated(...events: PrivacyEvent[]): number {
	return new RdpFilter({ ...opened, weights: "broad" }).epsilonOf(rdpOf(composed(...events)));
}

const spent = (account = "visits") => ledger.totals.spent(account).epsilon;
const refusal = expect.objectContaining({ code: "budget.unit" });

describe("an account that protects persons", () => {
	// Spec: CHG-12
	it("refuses charges per record, also from a dataset that shares it, and charges nothing", () => {
		declarePerson();
		change({ type: "register", dataset: "export", account: "visits", dealing: "rows" });
		for (const dataset of ["visits", "export"]) {
			expect(() => charge({ train: first }, {}, dataset)).toThrow(refusal);
			expect(() => ledger.checkCharges(requestsOf({ train: first }, {}, dataset), stamp)).toThrow(refusal);
		}
		expect(ledger.history()).toEqual([]);
		charge({ train: first }, PERSON);
		expect(ledger.totals.units("visits")).toEqual({ unit: "person", sitesPerPerson: 1 });
	});

	// Spec: CHG-12
	it("keeps earlier charges per record against its limit, and shows them apart", () => {
		charge({ train: gaussian(0.7) });
		declarePerson();
		expect(() => charge({ train: gaussian(0.7) }, PERSON)).toThrow(/does not allow/);
		charge({ train: second }, PERSON);
		expect(spent()).toBeCloseTo(stated(gaussian(0.7), second), 10);
		const byUnit = [
			{ unit: "record", epsilon: stated(gaussian(0.7)) },
			{ unit: "person", epsilon: stated(second) },
		];
		expect(ledger.totals.units("visits")).toEqual({ unit: "mixed", byUnit });
		change({ type: "renew", account: "visits" });
		expect(ledger.totals.units("visits")).toEqual({ unit: "person", byUnit });
		expect(ledger.totals.units("clinic").unit).toBe("mixed");
		expect(() => charge({ train: first })).toThrow(refusal);
	});

	it("is mixed again if a refunded charge per record turns out to have been released", () => {
		const chargeId = `${charge({ train: first })}/train`;
		declarePerson();
		ledger.apply(ledger.refund(chargeId, 0, stamp));
		expect(ledger.totals.units("visits")).toEqual({ unit: "person" });
		finalize(chargeId);
		expect([ledger.totals.units("visits").unit, ledger.totals.datasetUnit("visits")]).toEqual([
			"mixed",
			"mixed",
		]);
	});

	it("refuses a client-level charge", () => {
		charge({ train: first }, { coversOrganization: true });
		expect(entries.at(-1)!.record).not.toHaveProperty("unit");
		declarePerson();
		expect(() => charge({ train: second }, { coversOrganization: true })).toThrow(refusal);
	});

	it("makes its parent an account for persons only if every dataset is one", () => {
		expect(ledger.totals.units("clinic")).toEqual({ unit: "record" });
		declarePerson();
		charge({ train: first }, TWO_SITES);
		expect(ledger.totals.units("clinic")).toEqual({ unit: "person", sitesPerPerson: 2 });
		change({ type: "open", account: "scans", kind: "dataset", parent: "clinic", ...opened });
		expect(ledger.totals.units("clinic")).toEqual({ unit: "mixed" });
		expect(ledger.totals.units("scans")).toEqual({ unit: "record" });
	});
});

describe("a charge for persons at several organizations", () => {
	beforeEach(declarePerson);

	it.each([
		["in parallel at one organization", PERSON, { train: first, heldOut: second }, [first]],
		["sequentially at several", TWO_SITES, { train: first, heldOut: second }, [first, second]],
		[
			"sequentially if their noise is equal",
			TWO_SITES,
			{ train: first, heldOut: gaussian(2) },
			[first, first],
		],
		["once if they are one mechanism", TWO_SITES, { train: first, heldOut: first }, [first]],
	])("composes the partitions %s", (_, protects, events, expected) => {
		const predicted = ledger.plans.spentAfter("visits", requestsOf(events, protects)).epsilon;
		charge(events, protects);
		for (const epsilon of [predicted, spent(), spent("clinic")])
			expect(epsilon).toBeCloseTo(stated(...expected), 10);
	});

	it("counts in the job's epsilon and the budget statement for both partitions, until it is refunded", () => {
		const job = charge({ heldOut: first }, TWO_SITES);
		const { train, heldOut } = ledger.jobs.spent("visits", job, 1e-5);
		expect(train.epsilon).toBeGreaterThan(0);
		expect(train).toEqual(heldOut);
		expect(ledger.totals.periodCharges("visits").map(({ part }) => part)).toEqual(["train", "heldOut"]);
		ledger.apply(ledger.refund(`${job}/heldOut`, 0, stamp));
		expect([spent(), ledger.jobs.spent("visits", job, 1e-5).train.epsilon]).toEqual([0, 0]);
	});

	it("cannot be repeated under its id with another unit", () => {
		const [request] = requestsOf({ train: first }, PERSON);
		ledger.prepareCharges([request!], stamp);
		expect(() => ledger.prepareCharges([{ ...request!, sitesPerPerson: 2 }], stamp)).toThrow(
			/cannot be reused/,
		);
	});
});

it("gives the same units and totals after a replay and after a snapshot", async () => {
	const steps = fc.array(fc.constantFrom("record", "person", "sites", "declare", "renew"), { maxLength: 8 });
	const property = fc.property(steps, (chosen) => {
		reset();
		for (const step of chosen) {
			if (step === "declare") declarePerson();
			else if (step === "renew") change({ type: "renew", account: "visits" });
			else if (step !== "record") charge({ heldOut: gaussian(5) }, step === "sites" ? TWO_SITES : PERSON);
			else if (ledger.account("visits")?.unit === undefined) charge({ train: gaussian(5) });
		}
		const copies = [BudgetLedger.fromEntries(entries), BudgetLedger.fromState(structuredClone(ledger.state))];
		for (const copy of copies) {
			expect(copy.totals.units("visits")).toEqual(ledger.totals.units("visits"));
			expect(copy.totals.datasetUnit("visits")).toBe(ledger.totals.units("visits").unit);
			expect(copy.totals.spent("clinic").epsilon).toBeCloseTo(spent("clinic"), 10);
		}
	});
	await fc.assert(property, { seed: 30, numRuns: 25 });
});

describe("the ledger audit", () => {
	const findings = () => {
		const released = BudgetLedger.fromEntries(entries)
			.history()
			.filter(({ state }) => state === "released");
		const executions = released.map(({ chargeId }) => ({ chargeId }));
		return auditLedger(entries, { rounds: [], dead: [], executions }).differences.map(({ code }) => code);
	};

	it("finds a charge per record after the person was declared, and none before", () => {
		charge({ train: first });
		declarePerson();
		expect(findings()).toEqual([]);
		entries.push(entryOf(stamp, { type: "charge", ...requestsOf({ train: first })[0] }));
		expect(findings()).toEqual(["wrong_unit"]);
	});

	it("finds a released charge whose other partition is missing", () => {
		declarePerson();
		finalize(`${charge({ train: first, heldOut: first }, TWO_SITES)}/train`);
		expect(findings()).toEqual([]);
		entries = entries.filter(({ record }) => record.type !== "charge" || record.partition === "train");
		expect(findings()).toEqual(["partition_uncharged"]);
	});
});

it.each([
	[1, "13.5"],
	[2, "30.7"],
	[8, "189.2"],
])("a record's epsilon of %d is %s for ten rows, as the manual says", (epsilon, expected) => {
	const noiseMultiplier = gaussianNoiseMultiplier(epsilon, 1e-6);
	expect(gaussianEpsilon(noiseMultiplier / 10, 1e-6).toFixed(1)).toBe(expected);
});

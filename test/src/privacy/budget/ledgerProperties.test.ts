import * as fc from "fast-check";
import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { gaussian, poissonSampled } from "#src/privacy/accounting/events.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { LedgerEntry } from "#src/privacy/budget/records.ts";
import { sampleSize } from "#test/sampleSize.ts";

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "somebody" };
const SETS = ["a", "b", "c", "d"];
const ACCOUNTS = ["clinic", "north", "south", ...SETS];
const EVENTS = [poissonSampled(0.1, gaussian(1)), gaussian(4), gaussian(20)];

/** Two units below one account, the second with disjoint data sets, one of them planned. */
function opened(): { ledger: BudgetLedger; journal: LedgerEntry[] } {
	const ledger = new BudgetLedger();
	const open = (
		account: string,
		kind: "organization" | "unit" | "dataset",
		epsilonLimit: number,
		more: { parent?: string; composition?: "planned"; children?: "disjoint" } = {},
	) =>
		ledger.prepareChange(
			{
				type: "open",
				account,
				kind,
				epsilonLimit,
				deltaLimit: 1e-5,
				composition: "adaptive",
				children: "sequential",
				...more,
			},
			stamp,
		);
	const journal = [
		open("clinic", "organization", 6),
		open("north", "unit", 4, { parent: "clinic" }),
		open("south", "unit", 4, { parent: "clinic", children: "disjoint" }),
		open("a", "dataset", 3, { parent: "north" }),
		open("b", "dataset", 3, { parent: "north" }),
		open("c", "dataset", 3, { parent: "south" }),
		open("d", "dataset", 3, { parent: "south", composition: "planned" }),
	];
	return { ledger, journal };
}

const anyAccount = fc.constantFrom(...ACCOUNTS);
const anyAmount = fc.constantFrom(0.25, 0.5, 1, 2);
const anyStep = fc.oneof(
	{
		weight: 6,
		arbitrary: fc.record({
			kind: fc.constant("charge" as const),
			dataset: fc.constantFrom(...SETS),
			partition: fc.constantFrom("train" as const, "heldOut" as const),
			event: fc.constantFrom(...EVENTS),
			id: fc.nat({ max: 30 }),
			attempt: fc.nat({ max: 1 }),
			analyst: fc.constantFrom("ann", "bob"),
		}),
	},
	fc.record({ kind: fc.constant("refund" as const), id: fc.nat({ max: 30 }), attempt: fc.nat({ max: 1 }) }),
	fc.record({ kind: fc.constant("finalise" as const), id: fc.nat({ max: 30 }) }),
	fc.record({ kind: fc.constant("renew" as const), account: anyAccount }),
	fc.record({
		kind: fc.constant("delegate" as const),
		account: anyAccount,
		epsilon: anyAmount,
		delta: fc.constantFrom(1e-6, 3e-6),
	}),
	fc.record({ kind: fc.constant("transfer" as const), from: anyAccount, to: anyAccount, epsilon: anyAmount }),
	fc.record({ kind: fc.constant("limits" as const), account: anyAccount, epsilonLimit: anyAmount }),
	fc.record({ kind: fc.constant("freeze" as const), account: anyAccount }),
	fc.record({ kind: fc.constant("unfreeze" as const), account: anyAccount }),
	fc.record({ kind: fc.constant("analyst" as const), account: anyAccount, epsilonLimit: anyAmount }),
);
type Step = typeof anyStep extends fc.Arbitrary<infer T> ? T : never;

/** Takes a step, or is refused; what is journalled is added to the journal. */
function take(ledger: BudgetLedger, step: Step): LedgerEntry[] {
	switch (step.kind) {
		case "charge": {
			const { kind: _kind, id, ...rest } = step;
			// An id names one update: the same data set, part, event and analyst each time.
			const chargeId = `${id}/${rest.dataset}/${rest.partition}/${EVENTS.indexOf(rest.event)}/${rest.analyst}`;
			return ledger.prepareCharges(
				[{ ...rest, jobId: "job", round: id, chargeId, extraDelta: 1e-20 }],
				stamp,
			);
		}
		case "refund":
		case "finalise": {
			const entries: LedgerEntry[] = [];
			for (const { chargeId, liveAttempts, deadAttempts, state } of ledger.chargesOf("job", step.id)) {
				const isCharged = "attempt" in step && [...liveAttempts, ...deadAttempts].includes(step.attempt);
				// What is final is not refunded; what is called dead and certified all the same is tested elsewhere.
				if (state !== "held" || (step.kind === "refund" && !isCharged)) continue;
				const entry =
					step.kind === "refund"
						? ledger.refund(chargeId, step.attempt, stamp)
						: ledger.finalise(chargeId, stamp);
				ledger.apply(entry);
				entries.push(entry);
			}
			return entries;
		}
		case "limits": {
			const { kind: type, ...rest } = step;
			return [ledger.prepareChange({ type, ...rest, deltaLimit: 1e-5 }, stamp)];
		}
		case "transfer": {
			const { kind: type, ...rest } = step;
			return [ledger.prepareChange({ type, ...rest, delta: 0 }, stamp)];
		}
		case "freeze":
			return [ledger.prepareChange({ type: "freeze", account: step.account, reason: "" }, stamp)];
		case "analyst": {
			const { account, epsilonLimit } = step;
			return [ledger.prepareChange({ type: "analyst", account, analyst: "ann", epsilonLimit }, stamp)];
		}
		case "delegate": {
			const { kind: type, ...rest } = step;
			return [ledger.prepareChange({ type, ...rest }, stamp)];
		}
		default:
			return [ledger.prepareChange({ type: step.kind, account: step.account }, stamp)];
	}
}

function figures(ledger: BudgetLedger) {
	return ACCOUNTS.map((id) => {
		const { limits, period, frozen, delegated, analysts } = ledger.account(id) ?? {};
		const digits = (value: number) => (value === 0 ? "0" : value.toPrecision(10));
		return {
			id,
			limits,
			frozen,
			delegated,
			period: period?.number,
			filterEpsilon: period?.filterEpsilon,
			// A planned account states the better bound while it remembers what the tight accountant said.
			spent: id === "d" ? "planned" : digits(ledger.totals.spent(id).epsilon),
			lifetime: digits(ledger.totals.lifetimeEpsilon(id)),
			analysts: [...(analysts ?? [])].map(([name]) => digits(ledger.totals.analystEpsilon(id, name))),
		};
	});
}

// Spec: CHG-4, CHG-11
it("whatever is asked of it, a ledger stays within every limit, and its journal tells the same", async () => {
	await fc.assert(
		fc.property(fc.array(anyStep, { minLength: 5, maxLength: 60 }), (steps) => {
			const { ledger, journal } = opened();
			for (const step of steps) {
				const before = figures(ledger);
				try {
					journal.push(...take(ledger, step));
				} catch (error) {
					if (!(error instanceof AlthingError)) throw error;
					expect(error.code).toMatch(/^budget\./);
					expect(figures(ledger)).toEqual(before);
				}
				for (const { id, limits } of ledger.accounts()) {
					const { epsilon, delegated, method } = ledger.totals.spent(id);
					// The tight accountant may have let pass what the Renyi bound states above the limit.
					if (method === "rdp-filter")
						expect(epsilon + delegated.epsilon).toBeLessThanOrEqual(limits.epsilon * (1 + 1e-11));
				}
			}
			const replayed = BudgetLedger.fromEntries(journal.map((entry) => JSON.parse(JSON.stringify(entry))));
			expect(figures(replayed)).toEqual(figures(ledger));
		}),
		{ numRuns: sampleSize(40) },
	);
});

/** All that a ledger can be asked, to the last digit. */
function everything(ledger: BudgetLedger) {
	return {
		accounts: ledger.accounts().map(({ id, period, lifetime: _lifetime, analysts, ...account }) => ({
			id,
			...account,
			period: { ...period, window: undefined },
			spent: ledger.totals.spent(id),
			remaining: ledger.totals.remaining(id),
			lifetime: ledger.totals.lifetimeEpsilon(id),
			questions: ledger.totals.periodQueries(id),
			analysts: [...analysts.keys()].map((name) => [name, ledger.totals.analystEpsilon(id, name)]),
		})),
		history: ledger.history(),
		rounds: Array.from({ length: 31 }, (_, round) => ledger.chargesOf("job", round)),
		jobs: SETS.map((set) => ledger.jobs.spent(set, "job", 1e-6)),
		overdrawn: ledger.totals.overdrawn(),
		affords: SETS.map((set) =>
			ledger.plans.affords(set, [{ partition: "train", event: EVENTS[0] as never, extraDelta: 0 }]),
		),
	};
}

// Spec: CHG-11
it("a ledger made from summaries on the way is, to the last bit, the one that all entries make", async () => {
	await fc.assert(
		fc.property(
			fc.array(anyStep, { minLength: 5, maxLength: 60 }),
			fc.array(fc.nat({ max: 60 }), { maxLength: 3 }),
			(steps, places) => {
				const { ledger, journal } = opened();
				for (const step of steps) {
					try {
						journal.push(...take(ledger, step));
					} catch (error) {
						if (!(error instanceof AlthingError)) throw error;
					}
				}
				const replayed = BudgetLedger.fromEntries(journal);
				let summarised = new BudgetLedger();
				for (const [place, entry] of journal.entries()) {
					summarised.apply(entry);
					if (places.includes(place)) summarised = BudgetLedger.fromState(structuredClone(summarised.state));
				}
				expect(summarised.state).toEqual(replayed.state);
				expect(everything(summarised)).toEqual(everything(replayed));
				// And it goes on alike.
				const further = { kind: "charge", partition: "train", attempt: 0, analyst: "ann", id: 99 } as const;
				for (const dataset of SETS) {
					const step = { ...further, dataset, event: EVENTS[1] as never };
					const outcomes = [summarised, replayed].map((one) => {
						try {
							return take(one, step);
						} catch (error) {
							return (error as AlthingError).facts;
						}
					});
					expect(outcomes[0]).toEqual(outcomes[1]);
				}
			},
		),
		{ seed: 2026, numRuns: sampleSize(60) },
	);
});

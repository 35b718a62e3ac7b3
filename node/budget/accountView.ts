/** Converts ledger accounts to the admin RPC's types. */
import { type Account, periodEndsAt } from "../../src/privacy/budget/account.ts";
import { deliveriesOf } from "../../src/privacy/budget/deliveries.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import { mechanismOf } from "../../src/privacy/budget/report.ts";
import type { Budget, BudgetAccount } from "../api/data/budget.ts";
import { accountsAbove } from "./accountPath.ts";

/** Returns an epsilon for JSON, which cannot represent infinity: undefined if no finite bound is proven. */
export function finite(epsilon: number): number | undefined {
	return Number.isFinite(epsilon) ? epsilon : undefined;
}

/** @param id the name of an existing account */
export function accountView(ledger: BudgetLedger, id: string): BudgetAccount {
	const account = ledger.account(id) as Account;
	const { kind, parent, limits, composition, children, frozen, expiresAt, openedAt, period } = account;
	const { epsilon, method, delegated } = ledger.totals.spent(id);
	const { byUnit, ...unit } = ledger.totals.units(id);
	const endsAt = periodEndsAt(account);
	const frozenBy = accountsAbove(ledger, id).find((one) => one !== account && one.frozen !== undefined);
	const unattributed = kind === "job" ? [] : [...new Set(ledger.unattributed.map(({ dataset }) => dataset))];
	const sharedBy = [...ledger.registrations].flatMap(([name, registration]) =>
		registration.account === id && name !== id ? name : [],
	);
	return {
		account: id,
		kind,
		...(sharedBy.length > 0 && { sharedBy }),
		...(parent === undefined ? {} : { parent }),
		epsilon: limits.epsilon,
		delta: limits.delta,
		composition,
		children,
		...unit,
		...(account.unit === undefined ? {} : { requiredUnit: account.unit }),
		...(byUnit && { byUnit: byUnit.map((one) => ({ unit: one.unit, epsilon: finite(one.epsilon) })) }),
		epsilonSpent: finite(epsilon),
		method,
		epsilonDelegated: delegated.epsilon,
		epsilonRemaining: ledger.totals.remaining(id).epsilon,
		epsilonLifetime: finite(ledger.totals.lifetimeEpsilon(id)),
		period: {
			number: period.number,
			startedAt: period.startedAt,
			...(endsAt === undefined ? {} : { endsAt: new Date(endsAt).toISOString() }),
		},
		delegated: account.delegated !== undefined,
		...(frozen === undefined ? {} : { frozen }),
		...(frozenBy && { frozenBy: { account: frozenBy.id, reason: frozenBy.frozen! } }),
		...(unattributed.length > 0 && { unattributed }),
		...(expiresAt === undefined ? {} : { expiresAt }),
		analysts: [...account.analysts].map(([analyst, { epsilonLimit }]) => ({
			analyst,
			epsilon: epsilonLimit,
			epsilonSpent: finite(ledger.totals.analystEpsilon(id, analyst)),
		})),
		openedAt,
		...(account.deliveries && {
			deliveries: deliveriesOf(account).map((one) => ({
				account: one,
				...deliveryBalance(ledger, id, [one]),
			})),
		}),
	};
}

/** Returns the balance of the most used among some of a dataset's delivery accounts. */
export function deliveryBalance(ledger: BudgetLedger, id: string, deliveries: readonly number[]) {
	return {
		epsilonSpent: finite(ledger.totals.spent(id, deliveries).epsilon),
		epsilonRemaining: ledger.totals.remaining(id, deliveries).epsilon,
	};
}

const CHARGES_PER_PAGE = 1000;

/**
 * @param id the name of an existing account
 * @param before lists the last charges among this many of the oldest. By default, the latest are listed.
 */
export function budgetView(ledger: BudgetLedger, id: string, before = Infinity): Budget {
	const { charges, count } = ledger.totals.latestCharges(id, CHARGES_PER_PAGE, before);
	const olderCharges = Math.min(before, count) - charges.length;
	return {
		...accountView(ledger, id),
		dataset: id,
		epsilonPlanned: finite(ledger.totals.epsilonIfPlanned(id)),
		chargeCount: count,
		...(olderCharges > 0 && { olderCharges }),
		charges: charges.map((charge) => ({
			at: charge.at,
			job: charge.jobId,
			round: charge.round,
			mechanism: mechanismOf(charge.event),
			partition: charge.partition,
			unit: charge.unit ?? "record",
			...(charge.sitesPerPerson === undefined ? {} : { sitesPerPerson: charge.sitesPerPerson }),
			state: charge.state,
			...(charge.deliveries && { deliveries: [...charge.deliveries] }),
			...(charge.analyst === undefined ? {} : { analyst: charge.analyst }),
			epsilonAfter: charge.epsilonAfter === undefined ? undefined : finite(charge.epsilonAfter),
		})),
	};
}

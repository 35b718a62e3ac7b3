/**
 * Builds the signed budget statement for readers who may not see the budget itself (see
 * src/privacy/budget/proof).
 */
import { setImmediate } from "node:timers/promises";
import { fromHex, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { isPeerId, type SigningKey } from "../../crypto/primitives/identity.ts";
import { commit } from "../../crypto/proofs/commitment.ts";
import type { PrivacyEvent } from "../../src/privacy/accounting/events.ts";
import { deliveriesOf } from "../../src/privacy/budget/deliveries.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import { type PriceRule, pricesBy, REFERENCES, unitsWithin } from "../../src/privacy/budget/proof/prices.ts";
import type { ShownEntry } from "../../src/privacy/budget/proof/proof.ts";
import {
	type BudgetStatement,
	blindingOf,
	type Opening,
	type StatementEntry,
	signBudget,
} from "../../src/privacy/budget/proof/statement.ts";
import type { Partition } from "../../src/privacy/budget/records.ts";
import { eventKey } from "../../src/privacy/budget/spending.ts";
import type { BudgetStatementRequest } from "../api/data/budget.ts";

/** The inputs to a budget proof. Everything except the openings may be published. */
interface ProvableBudget {
	readonly statement: BudgetStatement;
	readonly signature: string;
	readonly shown: ShownEntry[];
	readonly openings: { readonly entries: Opening[]; readonly limit: Opening };
}

/** The charges of one job, or of all local queries, to one partition. */
interface Group {
	readonly job: string | undefined;
	readonly part: Partition | undefined;
	readonly events: Map<string, { readonly event: PrivacyEvent; count: number }>;
	readonly firstAt: string;
	lastAt: string;
	charges: number;
	extraDelta: number;
}

/**
 * Builds and signs the statement of a dataset's charges in its current period.
 * @throws AlthingError `budget.not_found`, or `budget.unprovable` for another kind of account or a ceiling
 *   below the limit
 */
export async function statedBudget(
	ledger: BudgetLedger,
	key: SigningKey,
	{ account: id, ceiling, show, delivery }: BudgetStatementRequest,
	now: Date,
): Promise<ProvableBudget> {
	const account = ledger.account(id);
	const refuse = (why: string): never => {
		throw new AlthingError("budget.unprovable", `Cannot create a proof for budget "${id}": ${why}.`, {
			account: id,
		});
	};
	if (account?.kind !== "dataset") return refuse("it is not a dataset's budget");
	const { limits, period } = account;
	const rule = { ceiling: ceiling ?? limits.epsilon, delta: limits.delta };
	if (rule.ceiling < limits.epsilon) return refuse("its limit exceeds the given ceiling");
	const { length } = deliveriesOf(account);
	if (delivery === undefined ? length > 1 : delivery > length)
		return refuse(`choose one of its delivery accounts, 1 to ${length}, with --delivery`);
	const name = length > 1 ? `${account.id}/delivery-${delivery}` : account.id;
	const groups = grouped(ledger, account.id, delivery);
	const { unit, sitesPerPerson } = ledger.totals.units(account.id);

	const { reference, costs, constant } = await minimalCosts(groups, rule);

	const opening = (about: string, units: number): Opening => ({
		units,
		blinding: toHex(blindingOf(key, name, about, units)),
	});
	const limit = opening("limit", unitsWithin(limits.epsilon));
	const entries = groups.map(({ job, part }, i) =>
		opening([period.startedAt, job ?? "", part ?? ""].join("\u0000"), costs[i] as number),
	);
	const statement: BudgetStatement = {
		organization: key.peer,
		account: name,
		since: period.startedAt,
		madeAt: now.toISOString(),
		...(unit === "record" ? {} : { unit }),
		...(sitesPerPerson === undefined ? {} : { sitesPerPerson }),
		...rule,
		reference,
		constant,
		limit: commitmentTo(limit),
		entries: groups.map(
			({ events: _, job, part, ...group }, i): StatementEntry => ({
				...(job === undefined ? {} : { job }),
				...(part === undefined ? {} : { part }),
				...group,
				commitment: commitmentTo(entries[i] as Opening),
			}),
		),
	};
	const shown = groups.flatMap(({ job, events }, entry): ShownEntry[] =>
		job !== undefined && show.some((start) => job.startsWith(start))
			? [{ entry, ...(entries[entry] as Opening), events: [...events.values()] }]
			: [],
	);
	return {
		statement,
		signature: toHex(signBudget(key, statement)),
		shown,
		openings: { entries, limit },
	};
}

/** Returns the costs under the reference mechanism that minimizes the larger partition's total. */
async function minimalCosts(groups: readonly Group[], rule: Pick<PriceRule, "ceiling" | "delta">) {
	const parts = [...Map.groupBy(groups.keys(), (i) => groups[i]?.part).values()];
	let best: { reference: PrivacyEvent; costs: number[]; constant: number; total: number } | undefined;
	for (const reference of REFERENCES) {
		// Each reference can take tens of milliseconds, so yield to the event loop between them.
		await setImmediate();
		const { of: priceOf, constant } = pricesBy({ ...rule, reference });
		const costs = groups.map(({ events }) =>
			[...events.values()].reduce((sum, { event, count }) => sum + count * priceOf(event), 0),
		);
		const totals = parts.map((part) => part.reduce((sum, i) => sum + (costs[i] as number), 0));
		const total = constant + Math.max(0, ...totals);
		if (best === undefined || total < best.total) best = { reference, costs, constant, total };
	}
	return best as NonNullable<typeof best>;
}

function commitmentTo({ units, blinding }: Opening): string {
	return toHex(commit(BigInt(units), fromHex(blinding)));
}

function grouped(ledger: BudgetLedger, id: string, delivery: number | undefined): Group[] {
	const groups = new Map<string, Group>();
	for (const { charge, part } of ledger.totals.periodCharges(id, delivery)) {
		const { jobId, analyst, event, extraDelta, at } = charge;
		// A job's analyst is the submitting peer. A local query's analyst is a token name.
		const job = analyst === undefined || isPeerId(analyst) ? jobId : undefined;
		const key = [job ?? "", part ?? ""].join("\u0000");
		const group = groups.getOrInsertComputed(key, () => ({
			job,
			part,
			events: new Map(),
			firstAt: at,
			lastAt: at,
			charges: 0,
			extraDelta: 0,
		}));
		group.charges++;
		group.extraDelta += extraDelta;
		if (at > group.lastAt) group.lastAt = at;
		const known = group.events.get(eventKey(event));
		if (known === undefined) group.events.set(eventKey(event), { event, count: 1 });
		else known.count++;
	}
	return [...groups.values()];
}

/**
 * Changes to accounts, in two phases: validation and application. Journal replay uses only the second phase,
 * so that phase enforces no limits.
 */
import { AlthingError } from "#crypto/error.ts";
import type { FilterWeights } from "../accounting/filter.ts";
import { MAX_ACCOUNT_EPSILON, requireAccountTotal } from "../slack.ts";
import { type Account, decimal, held, type Limits, leftOf } from "./account.ts";
import { type ChildrenRule, type LedgerRecord, MAX_DELIVERIES } from "./records.ts";
import type { AccountTree } from "./tree.ts";

export type ChangeRecord = Exclude<
	LedgerRecord,
	{ type: "charge" | "refund" | "finalise" | "account" | "time" | "submit" }
>;

const NOTHING_EARLIER = { earlierEpsilon: 0, earlierDelta: 0 };

/** The part of the ledger that changes depend on. */
export interface ChangeContext {
	readonly tree: AccountTree;
	/** Returns the current period's epsilon under different limits. */
	epsilonUnder(account: Account, limits: Limits): number;
	/** Whether any charge counts in the account's current period or lifetime. */
	isCharged(account: Account, during: "period" | "lifetime"): boolean;
	/** The index of the next charge. */
	readonly nextCharge: number;
	/** Recomputes an account's sums from the charges. */
	recount(account: Account): void;
}

/**
 * Validates a change without applying it.
 * @throws AlthingError `budget.*` if the change is not allowed
 */
export function requireAllowed(change: ChangeRecord, context: ChangeContext): void {
	const { tree } = context;
	switch (change.type) {
		case "open":
			requireAccountTotal(change.epsilonLimit);
			tree.requireOpenable(change);
			return;
		case "register":
			tree.requireRegistrable(change);
			return;
		case "deliver":
			requireDelivery(tree.require(change.account), change.composes);
			return;
		case "limits":
			requireLimits(tree.require(change.account), change, context);
			return;
		case "place":
			requirePlace(tree.require(change.account), change.parent, context);
			return;
		case "delegate":
			requireDelegation(tree.require(change.account), change, context);
			return;
		case "transfer":
			requireTransfer(change, context);
			return;
		case "renew":
			requireRenewal(tree.require(change.account), context);
			return;
		case "succeed":
			return;
		default:
			tree.require(change.account);
	}
}

/**
 * Applies a change.
 * @param at the ISO time of the change
 * @throws AlthingError `budget.not_found` for an inconsistent journal
 */
export function carryOut(change: ChangeRecord, at: string, context: ChangeContext): void {
	const { tree } = context;
	switch (change.type) {
		case "open": {
			const account = tree.insert(change, at);
			if (account.kind === "job") context.recount(account);
			return;
		}
		case "register": {
			const vacancy = tree.register(change);
			if (vacancy !== undefined) for (const account of tree.upwards(vacancy)) context.recount(account);
			// Charges without a recorded split count toward both partitions.
			if (change.earlier === "several")
				for (const account of tree.upwards(change.account)) context.recount(account);
			return;
		}
		case "limits": {
			const account = tree.require(change.account);
			const { limits, period } = account;
			if (limits.epsilon > MAX_ACCOUNT_EPSILON && change.epsilonLimit === MAX_ACCOUNT_EPSILON)
				period.spentBeforeLowering = Math.min(limits.epsilon, context.epsilonUnder(account, limits));
			if (account.provisional) account.provisional = change.provisional;
			setLimits(account, { epsilon: change.epsilonLimit, delta: change.deltaLimit }, context);
			return;
		}
		case "place": {
			const account = tree.require(change.account);
			const before = account.parent === undefined ? [] : tree.upwards(account.parent);
			tree.place(account, change.parent);
			for (const above of new Set([...before, ...tree.upwards(change.parent)])) context.recount(above);
			return;
		}
		case "delegate": {
			const account = tree.require(change.account);
			account.delegated ??= { ...NOTHING_EARLIER };
			setLimits(account, change, context);
			// The account's charges count toward the parent's lifetime, but not toward its period.
			if (account.parent !== undefined) context.recount(tree.require(account.parent));
			return;
		}
		case "transfer": {
			const from = tree.require(change.from);
			const to = tree.require(change.to);
			setLimits(from, addLimits(from.limits, change, -1), context);
			setLimits(to, addLimits(to.limits, change, 1), context);
			return;
		}
		case "deliver": {
			const account = tree.require(change.account);
			account.deliveries = [...(account.deliveries ?? []), change.composes];
			return;
		}
		case "unit":
			tree.require(change.account).unit = change.unit;
			return;
		case "freeze":
			tree.require(change.account).frozen = change.reason;
			return;
		case "unfreeze":
			tree.require(change.account).frozen = undefined;
			return;
		case "expire":
			tree.require(change.account).expiresAt = change.expiresAt;
			return;
		case "renew":
			renew(tree.require(change.account), { at, filterWeights: change.weights }, context);
			return;
		case "analyst": {
			const account = tree.require(change.account);
			const analyst = tree.seatOf(change.analyst);
			if (change.epsilonLimit === undefined) account.analysts.delete(analyst);
			else limitAnalyst(account, analyst, change.epsilonLimit, context);
			return;
		}
		case "succeed":
			passOnLimits(change.former, tree.seatOf(change.successor), context);
			return;
	}
}

function limitAnalyst(account: Account, analyst: string, epsilonLimit: number, context: ChangeContext): void {
	account.analysts.set(analyst, { epsilonLimit, window: account.period.window });
	context.recount(account);
}

/** If both peer ids have a limit on an account, the lower one stays. */
function passOnLimits(former: string, successor: string, context: ChangeContext): void {
	context.tree.succeed(former, successor);

	for (const account of context.tree.all()) {
		const limits = [former, successor].flatMap((peer) => account.analysts.get(peer)?.epsilonLimit ?? []);
		account.analysts.delete(former);
		if (limits.length > 0) limitAnalyst(account, successor, Math.min(...limits), context);
	}
}

function requireDelivery(account: Account, composes: ChildrenRule): void {
	if (account.kind !== "dataset" || 1 + (account.deliveries?.length ?? 0) >= MAX_DELIVERIES)
		throw new AlthingError(
			"budget.bad_place",
			`Budget "${account.id}" cannot have another delivery account. A dataset's budget has at most ${MAX_DELIVERIES}. Register further records as a new dataset.`,
			{ account: account.id },
		);
	if (account.delegated !== undefined && composes === "sequential") throw reservedOnce(account);
}

/** A parent does not see the charges under a delegation, so it could not add up the deliveries. */
function reservedOnce({ id, parent }: Account): AlthingError {
	return new AlthingError(
		"budget.delegated",
		`Budget "${id}" cannot both be delegated and have deliveries that are not disjoint, because "${parent}" would reserve its limits only once. For a growing dataset, delegate to a unit above the dataset instead.`,
		{ account: id },
	);
}

function requireLimits(
	account: Account,
	change: { readonly epsilonLimit: number; readonly deltaLimit: number },
	context: ChangeContext,
): void {
	if (account.delegated !== undefined) {
		throw new AlthingError(
			"budget.delegated",
			`The limits of "${account.id}" are delegated by "${account.parent}". Change them with \`althing budget delegate\` or \`althing budget transfer\`.`,
			{ account: account.id },
		);
	}
	requireCovered(account, { epsilon: change.epsilonLimit, delta: change.deltaLimit }, context);
}

/** Checks that an account may have these limits, and that they cover what it has spent and delegated. */
function requireCovered(account: Account, limits: Limits, context: ChangeContext): void {
	requireAccountTotal(limits.epsilon);
	const changed = { ...account, limits };
	const left = context.tree.undelegated(changed);
	const spent = context.epsilonUnder(account, left);
	const inRange = limits.epsilon > 0 && limits.delta > 0 && limits.delta < 1;
	if (inRange && left.epsilon >= 0 && left.delta >= 0 && spent <= left.epsilon) return;
	throw new AlthingError(
		"budget.below_spent",
		`Budget "${account.id}" has spent epsilon ${spent.toFixed(4)}${left.epsilon < limits.epsilon ? " in addition to what it has delegated" : ""}, so its limits cannot be set to epsilon ${limits.epsilon} at delta ${limits.delta}.`,
		{ account: account.id, spent, asked: limits.epsilon },
	);
}

function requirePlace(account: Account, parent: string, context: ChangeContext): void {
	context.tree.requirePlaceable(account, parent);
	// The current parent's guarantee covers the charges under it, so they cannot move elsewhere.
	if (
		account.parent !== undefined &&
		!context.tree.isProvisional(account.parent) &&
		(context.isCharged(account, "lifetime") || account.delegated !== undefined)
	) {
		throw new AlthingError(
			"budget.in_use",
			`Budget "${account.id}" cannot be moved, because it has charges or a delegation under "${account.parent}".`,
			{ account: account.id },
		);
	}
}

function requireDelegation(
	account: Account,
	change: { readonly epsilon: number; readonly delta: number },
	context: ChangeContext,
): void {
	const { tree } = context;
	const parent = account.parent === undefined ? undefined : tree.require(account.parent);
	if (parent === undefined || account.kind === "job") {
		throw new AlthingError(
			"budget.bad_place",
			`Cannot delegate to "${account.id}". Only an account directly under a group account can receive part of its limits.`,
			{ account: account.id },
		);
	}
	if (account.deliveries?.includes("sequential")) throw reservedOnce(account);
	if (account.delegated === undefined && context.isCharged(account, "lifetime")) {
		throw new AlthingError(
			"budget.in_use",
			`Budget "${account.id}" has already been charged. Delegate from "${parent.id}" before an account's first charge.`,
			{ account: account.id },
		);
	}
	requireCovered(account, change, context);
	// A parent that was lowered to the largest total may have reserved too much, and only this can repair it.
	const { delegated, limits } = account;
	if (delegated !== undefined && change.epsilon < limits.epsilon && change.delta <= limits.delta) return;
	requireHoldable(account, parent, { epsilon: change.epsilon, delta: change.delta }, context);
}

/**
 * Checks that the parent can reserve the new limits in addition to its other reservations and its spending.
 */
function requireHoldable(account: Account, parent: Account, limits: Limits, context: ChangeContext): void {
	const { tree } = context;
	const free = tree.undelegated(parent);
	const isDisjoint = parent.children === "disjoint";
	const before = isDisjoint ? { epsilon: 0, delta: 0 } : held(account);
	const after = held({ ...account, limits, delegated: account.delegated ?? NOTHING_EARLIER });
	const left = {
		epsilon: leftOf(free.epsilon + before.epsilon, after.epsilon),
		delta: leftOf(free.delta + before.delta, after.delta),
	};
	// No person is in two disjoint children, so spending in the others does not affect this one.
	const spent = isDisjoint ? 0 : context.epsilonUnder(parent, left);
	if (left.epsilon >= 0 && left.delta >= 0 && spent <= left.epsilon) return;
	throw new AlthingError(
		"budget.exceeded",
		`Budget "${parent.id}" cannot reserve epsilon ${limits.epsilon} at delta ${limits.delta} for "${account.id}". It has epsilon ${decimal(free.epsilon)} at delta ${decimal(free.delta)} undelegated, and some of that may be spent.`,
		{ account: parent.id, asked: limits.epsilon, undelegated: free.epsilon },
	);
}

function requireTransfer(
	change: { readonly from: string; readonly to: string; readonly epsilon: number; readonly delta: number },
	context: ChangeContext,
): void {
	const from = context.tree.require(change.from);
	const to = context.tree.require(change.to);
	const siblings = from !== to && from.parent !== undefined && from.parent === to.parent;
	if (!siblings || (from.delegated === undefined) !== (to.delegated === undefined) || from.kind === "job") {
		throw new AlthingError(
			"budget.bad_transfer",
			`Cannot transfer from "${from.id}" to "${to.id}". They must be different accounts with the same parent, must not be job accounts, and must be both delegated or both undelegated.`,
			{ from: from.id, to: to.id },
		);
	}
	requireCovered(from, addLimits(from.limits, change, -1), context);
	const raised = addLimits(to.limits, change, 1);
	requireCovered(to, raised, context);
	const parent = context.tree.require(from.parent ?? "");
	// Delegations to disjoint children do not add up, so each must fit the parent's limits individually.
	if (to.delegated !== undefined && parent.children === "disjoint")
		requireHoldable(to, parent, raised, context);
}

function requireRenewal(account: Account, context: ChangeContext): void {
	if (account.kind === "job") {
		throw new AlthingError(
			"budget.bad_place",
			`The budget of job "${account.id}" has no periods and cannot be renewed.`,
			{ account: account.id },
		);
	}
	if (account.delegated === undefined || account.parent === undefined) return;
	// The parent must reserve the new period in addition to the earlier ones.
	requireHoldable(account, context.tree.require(account.parent), doubled(account), context);
}

/** Returns the limits whose reservation equals the account's reservation after a renewal. */
function doubled({ limits }: Account): Limits {
	return { epsilon: 2 * limits.epsilon, delta: 2 * limits.delta };
}

function renew(
	account: Account,
	{ at, filterWeights }: { readonly at: string; readonly filterWeights: FilterWeights | undefined },
	context: ChangeContext,
): void {
	const { number } = account.period;
	if (account.delegated !== undefined) {
		account.delegated.earlierEpsilon += account.limits.epsilon;
		account.delegated.earlierDelta += account.limits.delta;
	}
	account.period = {
		...account.period,
		number: number + 1,
		startedAt: at,
		firstCharge: context.nextCharge,
		filterEpsilon: account.limits.epsilon,
		filterWeights,
	};
	// The earlier periods of delegated accounts belong to the old period. Only their current limits carry over.
	for (const child of context.tree.delegatedBelow(account.id)) {
		child.delegated = { ...NOTHING_EARLIER };
	}
	context.recount(account);
}

function setLimits(account: Account, limits: Limits, context: ChangeContext): void {
	account.limits = { epsilon: limits.epsilon, delta: limits.delta };
	// Before the first charge, no output has been seen, so the filter can still be tuned to the new limit.
	if (!context.isCharged(account, "period")) account.period.filterEpsilon = limits.epsilon;
	if (!context.isCharged(account, "lifetime")) account.odometerEpsilon = limits.epsilon;
}

function addLimits(limits: Limits, amount: Limits, sign: 1 | -1): Limits {
	return {
		epsilon: decimal(limits.epsilon + sign * amount.epsilon),
		delta: decimal(limits.delta + sign * amount.delta),
	};
}

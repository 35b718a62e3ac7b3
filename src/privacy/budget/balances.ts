/**
 * Maintains the running sums that each charge contributes to, and checks them against the accounts' limits.
 */
import { isPeerId } from "#crypto/primitives/identity.ts";
import type { FilterWeights } from "../accounting/filter.ts";
import { MAX_ACCOUNT_EPSILON } from "../slack.ts";
import type { Account, Limits } from "./account.ts";
import { isMissed, UNKNOWN_TOKEN } from "./attribution.ts";
import { type Charge, type ChargeBook, type ChargeRequest, counts } from "./charges.ts";
import type { Branches } from "./deliveries.ts";
import { covers, type Loss } from "./loss.ts";
import type { ChargeRecord } from "./records.ts";
import type { PriceList } from "./spending.ts";
import { adaptiveEpsilon, plannedEpsilon, type Stated, TightBounds, type TightQuery } from "./statement.ts";
import type { AccountTree } from "./tree.ts";
import type { SupposedMove, UnattributedCharges } from "./unattributedCharges.ts";
import { type ChargeUnit, partitionsOf } from "./units.ts";
import { Window } from "./window.ts";

/** The cost of a plan to the records of one partition. */
export type Cost = Pick<ChargeRequest, "partition" | "event" | "stated" | "extraDelta" | "deliveries"> &
	ChargeUnit;

/** A hypothetical charge, for what-if queries. */
export type SupposedCharge = Omit<ChargeRequest, "round" | "chargeId" | "attempt"> &
	Pick<ChargeRecord, "dealing"> &
	Pick<Charged, "token">;

/** A limit that is exceeded. */
export interface Excess {
	readonly limit: Limits;
	readonly epsilon: number;
	/** Present if the exceeded limit is an analyst's. */
	readonly analyst?: string;
}

interface Charged {
	readonly dataset: string;
	readonly jobId: string;
	readonly chargeId?: string;
	readonly analyst?: string | undefined;
	/** The token that would submit a draft. That of a submitted job is in {@link Balances.tokens}. */
	readonly token?: string | undefined;
	readonly deliveries?: readonly number[] | undefined;
}

type OwnedWindow = { readonly owner: Account; readonly window: Window };
type Scope = Partial<Pick<Charged, "dataset" | "deliveries">>;

export class Balances {
	readonly tight = new TightBounds();
	/** The access token that submitted each of this node's own jobs, by job id. */
	readonly tokens = new Map<string, string>();
	readonly #tree: AccountTree;
	readonly #prices: PriceList;
	readonly #unattributed: UnattributedCharges;
	readonly #charges: () => ChargeBook;

	constructor(
		tree: AccountTree,
		prices: PriceList,
		unattributed: UnattributedCharges,
		charges: () => ChargeBook,
	) {
		this.#charges = charges;
		this.#unattributed = unattributed;
		this.#tree = tree;
		this.#prices = prices;
	}

	/** Adds a charge to its sums, or removes it. */
	count(charge: Charge, change: "add" | "remove"): void {
		const { record, priced, place } = charge;
		const sums = this.#tree.sumsOf(record);
		for (const { window } of this.#windowsOf(record, place))
			for (const { partition, dealing } of sums)
				window[change](record.dataset, partition, priced, dealing, record.deliveries);
	}

	/**
	 * Recomputes an account's sums.
	 * @param charges all charges in the ledger
	 */
	recount(account: Account, charges: Iterable<Charge>): void {
		const top = account.kind === "job" ? (account.parent ?? account.id) : account.id;
		const fresh = () => new Window(top, this.#tree);
		account.period.window = fresh();
		const isWhole = account.period.number === 0 && this.#tree.delegatedBelow(account.id).length === 0;
		account.lifetime = isWhole ? account.period.window : fresh();
		for (const [analyst, { epsilonLimit }] of account.analysts)
			account.analysts.set(analyst, { epsilonLimit, window: fresh() });
		for (const charge of charges) {
			if (!counts(charge)) continue;
			const { record, priced, place } = charge;
			const sums = this.#tree.sumsOf(record);
			for (const { owner, window } of this.#windowsOf(record, place)) {
				if (owner !== account) continue;
				for (const { partition, dealing } of sums)
					window.add(record.dataset, partition, priced, dealing, record.deliveries);
			}
		}
	}

	/**
	 * Runs `ask` with hypothetical charges added, then restores the sums.
	 * @throws AlthingError `budget.not_found`, `privacy.unsupported_event`
	 */
	supposing<T>(supposed: readonly SupposedCharge[], ask: () => T): T {
		const takeBack: (() => void)[] = [];
		try {
			for (const one of supposed) {
				const priced = this.#prices.price(one.event, one.extraDelta);
				for (const { window } of [...this.#windowsOf(one, Number.POSITIVE_INFINITY)]) {
					takeBack.push(window.remember(one.dataset));
					for (const partition of partitionsOf(one))
						window.add(one.dataset, partition, priced, one.dealing, one.deliveries);
				}
			}
			return ask();
		} finally {
			for (const step of takeBack.reverse()) step();
		}
	}

	/** Runs `ask` with these charges removed, then restores the sums. */
	without<T>(charges: readonly Charge[], ask: () => T): T {
		const putBack = [...Map.groupBy(charges, ({ record }) => record.dataset)].flatMap(([dataset, some]) => {
			const found = some.flatMap(({ record, place }) => [...this.#windowsOf(record, place)]);
			return [...new Set(found.map(({ window }) => window))].map((window) => window.remember(dataset));
		});
		try {
			for (const charge of charges) this.count(charge, "remove");
			return ask();
		} finally {
			for (const step of putBack.reverse()) step();
		}
	}

	/**
	 * Returns the alternative losses in one of an account's windows, with the unattributed spending in each dataset that
	 * it may belong to. A group composes all deliveries, whatever the scope.
	 */
	listLosses(account: Account, window: Window, scope: Scope = {}): readonly Loss[] {
		const { dataset, deliveries } = scope;
		return this.#readEachAttribution(
			account,
			window,
			dataset,
			() => window.spendingOf(datasetOf(account))?.branches(deliveries).parts ?? window.branches(dataset),
		);
	}

	/**
	 * Reads a window once for each dataset under the account, as if all unattributed spending were that dataset's. A
	 * group thus counts it once, in whichever branch it costs most.
	 * @param through the only dataset to consider, because a charge to it is being checked
	 */
	#readEachAttribution<T>(
		account: Account,
		window: Window,
		through: string | undefined,
		read: () => readonly T[],
	): readonly T[] {
		if (this.#unattributed.isEmpty || account.kind === "job") return read();

		const candidates = this.#unattributed.findCandidates(
			through === undefined ? account : this.#tree.require(through),
		);
		if (candidates.length === 0) return read();
		const supposed = candidates.flatMap((one) =>
			this.#readMoved(window, this.#unattributed.supposeIn(one), read),
		);
		// The spending may also be none of a group's datasets'.
		return account.kind === "dataset" ? supposed : [...supposed, ...read()];
	}

	/** The sums that `read` returns stay valid, because the window gets copies back. */
	#readMoved<T>(window: Window, moves: readonly SupposedMove[], read: () => T): T {
		const isCounted = ({ record, place }: Charge) =>
			[...this.#windowsOf(record, place)].some((one) => one.window === window);
		const removed = moves.map(({ original }) => original).filter(isCounted);
		const added = moves.map(({ copy }) => copy).filter(isCounted);
		const datasets = new Set([...removed, ...added].map(({ record }) => record.dataset));
		const putBack = [...datasets].map((dataset) => window.remember(dataset));

		try {
			for (const [change, charges] of [
				["remove", removed],
				["add", added],
			] as const)
				for (const { record, priced } of charges)
					for (const { partition, dealing } of this.#tree.sumsOf(record))
						window[change](record.dataset, partition, priced, dealing, record.deliveries);
			return read();
		} finally {
			for (const step of putBack.reverse()) step();
		}
	}

	/**
	 * Returns the epsilon of the current period under the given limits.
	 * @param scope considers only the branches that a charge to this dataset and these deliveries affects
	 */
	state(account: Account, limits: Limits, scope: Scope = {}): Stated {
		const losses = this.listLosses(account, account.period.window, scope);
		if (account.composition === "adaptive") {
			const { filterEpsilon, filterWeights } = account.period;
			const fitted = { epsilon: filterEpsilon, delta: limits.delta };
			const epsilon = largestAdaptive(losses, fitted, filterWeights);
			return { epsilon, method: "rdp-filter" };
		}
		const queries = this.queries(account, limits.delta, scope.deliveries);
		return losses
			.map((loss, i) => this.planned(plannedEpsilon(loss, limits.delta), queries[i]))
			.reduce((a, b) => (b.epsilon > a.epsilon ? b : a), { epsilon: 0, method: "rdp" });
	}

	/** Returns the smaller of an RDP bound and the tight accountant's cached result, if there is one. */
	planned(rdp: number, query: TightQuery | undefined): Stated {
		const tight = query === undefined ? undefined : this.tight.known(query);
		return tight !== undefined && tight.epsilon < rdp ? tight : { epsilon: rdp, method: "rdp" };
	}

	/** Returns the epsilon that an analyst has spent, or 0 if the analyst has no limit. */
	analystEpsilon(account: Account, analyst: string, deliveries?: readonly number[]): number {
		const limited = account.analysts.get(this.#tree.seatOf(analyst));
		if (limited === undefined) return 0;
		const limits = { epsilon: limited.epsilonLimit, delta: account.limits.delta };
		const { filterWeights } = account.period;
		const losses = this.listLosses(account, limited.window, { deliveries });
		return largestAdaptive(losses, limits, filterWeights);
	}

	/** Returns the filter's epsilon over all periods. */
	lifetimeEpsilon(account: Account): number {
		return readOdometer(account, this.listLosses(account, account.lifetime));
	}

	/** Returns the filter's epsilon for some of an account's charges alone. */
	epsilonOf(account: Account, charges: readonly Charge[]): number {
		const window = new Window(datasetOf(account), this.#tree);
		for (const { record, priced } of charges) {
			for (const { partition, dealing } of this.#tree.sumsOf(record))
				window.add(record.dataset, partition, priced, dealing, record.deliveries);
		}
		return readOdometer(account, window.branches());
	}

	/** Returns the epsilon of the current period's filter for hypothetical charges alone. */
	epsilonAlone(account: Account, supposed: readonly SupposedCharge[]): number {
		const window = new Window(datasetOf(account), this.#tree);
		for (const one of supposed) {
			const priced = this.#prices.price(one.event, one.extraDelta);
			for (const partition of partitionsOf(one))
				window.add(one.dataset, partition, priced, one.dealing, one.deliveries);
		}
		const { filterEpsilon: epsilon, filterWeights } = account.period;
		const limits = { epsilon, delta: account.limits.delta };
		return largestAdaptive(window.branches(), limits, filterWeights);
	}

	/** Whether any charge counts in the account's current period or lifetime. */
	isCharged(account: Account, during: "period" | "lifetime"): boolean {
		const window = during === "period" ? account.period.window : account.lifetime;
		return window.branches().some(({ curve }) => curve.some((value) => value > 0));
	}

	/**
	 * Returns the limit that an account exceeds, if any. Calls the tight accountant if it could change the
	 * outcome.
	 * @param charged restricts the check to what a charge to this dataset by this analyst affects
	 * @param tolerated an epsilon up to which the account's own limit is not checked
	 */
	exceeded(account: Account, scope: Partial<Charged> = {}, tolerated = -Infinity): Excess | undefined {
		const limit = this.#tree.undelegated(account);
		const { epsilon } = this.state(account, limit, scope);
		if (epsilon > Math.max(limit.epsilon, tolerated) && !this.#isTightlyWithin(account, limit, scope))
			return { limit, epsilon };

		for (const analyst of this.#analystsOf(scope)) {
			const epsilonLimit = account.analysts.get(analyst)?.epsilonLimit ?? Infinity;
			const own = this.analystEpsilon(account, analyst, scope.deliveries);
			if (own > epsilonLimit)
				return { limit: { epsilon: epsilonLimit, delta: account.limits.delta }, epsilon: own, analyst };
		}
		return undefined;
	}

	/** Returns those whose limits a charge counts against. */
	#analystsOf({ analyst, jobId = "", token = this.tokens.get(jobId) }: Partial<Charged>): string[] {
		return [...new Set([analyst && this.#tree.seatOf(analyst), token])].filter((name) => name !== undefined);
	}

	/** Returns one tight accountant query for each partition of a dataset's or job's current period. */
	queries(account: Account, delta: number, deliveries?: readonly number[]): readonly TightQuery[] {
		if (account.kind !== "dataset" && account.kind !== "job") return [];

		const { window } = account.period;
		return this.#readEachAttribution(account, window, undefined, () => {
			const spending = window.spendingOf(datasetOf(account));
			return spending === undefined ? [] : queriesOf(spending.branches(deliveries), delta);
		});
	}

	/** Returns the unanswered queries of planned accounts whose RDP bound exceeds their limit. */
	openQueries(path: readonly Account[]): TightQuery[] {
		return path
			.filter(({ composition }) => composition === "planned")
			.flatMap((account) => {
				const { epsilon, delta } = account.limits;
				const losses = this.listLosses(account, account.period.window);
				return this.queries(account, delta).filter((query, i) => {
					const loss = losses[i];
					if (loss === undefined || query.delta <= 0 || plannedEpsilon(loss, delta) <= epsilon) return false;
					return this.tight.known(query) === undefined;
				});
			});
	}

	/**
	 * Whether the tight accountant admits the partitions of a planned account that the RDP bound would refuse.
	 */
	#isTightlyWithin(account: Account, { epsilon, delta }: Limits, scope: Scope): boolean {
		if (account.composition !== "planned") return false;
		const losses = this.listLosses(account, account.period.window, scope);
		return this.queries(account, delta, scope.deliveries).every((query, i) => {
			const loss = losses[i];
			if (loss === undefined || query.delta <= 0) return false;
			return plannedEpsilon(loss, delta) <= epsilon || this.tight.answer(query).epsilon <= epsilon;
		});
	}

	/**
	 * Returns each window that a charge belongs to, once. A release counts once in a group: if the charge has followed its
	 * records to another account, and the group adds that copy in full, the charge itself is left out.
	 * @param place the charge's index in the ledger, which determines its period
	 */
	#windowsOf(charged: Charged, place: number): Iterable<OwnedWindow> {
		const copies = this.#charges().listLaterCopies(charged, place);
		if (copies.length === 0) return this.#windowsAbove(charged, place);

		const covered = new Set<Window>();
		for (const { record, place: later } of copies)
			for (const { owner, window } of this.#windowsAbove(record, later)) {
				// Such a group takes the largest loss of its children, which may hide the copy.
				if (owner.children === "disjoint") break;
				covered.add(window);
			}
		return this.#windowsAbove(charged, place).filter(({ window }) => !covered.has(window));
	}

	*#windowsAbove(charged: Charged, place: number): Generator<OwnedWindow> {
		const { dataset, jobId, chargeId = "" } = charged;
		const isPassedOn = this.#tree.isVacated(dataset) && isMissed({ jobId, chargeId });
		const path = this.#tree.pathOf(dataset, jobId);
		for (const [i, owner] of path.entries()) {
			// The groups count its copy instead.
			if (isPassedOn && owner.id !== dataset) continue;
			const { period, lifetime, analysts } = owner;
			const isCurrent = place >= period.firstCharge;
			if (lifetime !== period.window) yield { owner, window: lifetime };
			// Charges under a delegated account count against its reservation, not against the parent's period.
			const isSetAside = i > 0 && path[i - 1]?.delegated !== undefined;
			if (lifetime === period.window || (isCurrent && !isSetAside)) yield { owner, window: period.window };
			if (!isCurrent || analysts.size === 0) continue;
			const isAnyToken = this.tokens.get(jobId) === UNKNOWN_TOKEN;
			const tokens = isAnyToken ? [...analysts.keys()].filter((analyst) => !isPeerId(analyst)) : [];
			for (const analyst of new Set([...this.#analystsOf(charged), ...tokens])) {
				const limited = analysts.get(analyst);
				if (limited !== undefined) yield { owner, window: limited.window };
			}
		}
	}
}

/** Returns one tight accountant query for each partition. */
export function queriesOf(spending: Branches, delta: number): readonly TightQuery[] {
	const { parts } = spending;
	return spending.events.map((event, i) => ({ event, delta: delta - (parts[i]?.slackDelta ?? 0) }));
}

/** Returns the epsilon of losses by the filter that spans all of an account's periods. */
function readOdometer(account: Account, losses: readonly Loss[]): number {
	const { odometerEpsilon: epsilon, odometerWeights } = account;
	const limits = { epsilon, delta: account.limits.delta };
	const total = largestAdaptive(losses, limits, odometerWeights);
	if (total <= MAX_ACCOUNT_EPSILON || total === Infinity) return total;

	// Several periods can exceed the total that slack was computed for. Slack grows with e^epsilon.
	const growth = Math.min(Math.exp(total - MAX_ACCOUNT_EPSILON), Number.MAX_VALUE);
	const grown = losses.map(({ curve, slackDelta }) => ({ curve, slackDelta: slackDelta * growth }));
	return largestAdaptive(grown, limits, odometerWeights);
}

/** Returns the dataset that a dataset's or job's account protects. */
function datasetOf(account: Account): string {
	return account.kind === "job" ? (account.parent ?? "") : account.id;
}

/** How many of the losses before it a loss is compared with: those of both partitions of two delivery accounts. */
const COMPARED_LOSSES = 4;

/**
 * Returns the filter's largest epsilon for these losses. One that another covers at every order cannot be larger, and is
 * not converted. That is usual among thousands of deliveries, because the older ones have been read more often.
 */
function largestAdaptive(
	losses: readonly Loss[],
	limits: Limits,
	weights: FilterWeights | undefined,
): number {
	const converted: Loss[] = [];
	for (const loss of new Set(losses))
		if (!converted.slice(-COMPARED_LOSSES).some((one) => covers(one, loss))) converted.push(loss);
	return largest(converted.map((loss) => adaptiveEpsilon(loss, limits, weights)));
}

export function largest(values: readonly number[]): number {
	return values.reduce((a, b) => Math.max(a, b), 0);
}

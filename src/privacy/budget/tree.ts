/** The tree of budget accounts, and the assignment of datasets to them. */
import { AlthingError } from "#crypto/error.ts";
import {
	type Account,
	type AccountState,
	accountOf,
	held,
	type Limits,
	leftOf,
	stateOfAccount,
} from "./account.ts";
import { ATTRIBUTED_SPLIT, splitMark, UNKNOWN_SPLIT, type Unattributed } from "./attribution.ts";
import type { ChargeRequest } from "./charges.ts";
import { type DeliveryRules, deliveriesOf } from "./deliveries.ts";
import {
	type AccountKind,
	type ChargeRecord,
	type ChildrenRule,
	type OpenRecord,
	PARTITIONS,
	type Partition,
	type RegisterRecord,
} from "./records.ts";
import { partitionsOf } from "./units.ts";
import { type TreeShape, Window } from "./window.ts";

/**
 * Account kinds from root to leaf. A parent has an earlier kind than its children, except that units can
 * nest.
 */
const KINDS: readonly AccountKind[] = ["federation", "organization", "unit", "dataset", "job"];

/** The tree as plain data. */
export interface TreeState {
	readonly accounts: readonly AccountState[];
	/** Each account's children, in the order in which their losses are summed. */
	readonly children: ReadonlyMap<string, readonly string[]>;
	readonly datasets: ReadonlyMap<string, Registration>;
	readonly unnamed: ReadonlyMap<string, UnnamedSplit>;
	/** Absent in snapshots of earlier releases. */
	readonly successors?: ReadonlyMap<string, string>;
	/** Absent in snapshots of earlier releases. */
	readonly vacated?: ReadonlySet<string>;
}

/** A dataset's account and train/test split. */
export type Registration = Pick<RegisterRecord, "account" | "dealing">;

/** The split that applies to charges without a recorded one, or "several". */
type UnnamedSplit = { readonly dealing: string } | "several";

export class AccountTree implements TreeShape {
	readonly #accounts = new Map<string, Account>();
	readonly #children = new Map<string, readonly string[]>();
	/** Registrations by dataset name. */
	readonly #datasets = new Map<string, Registration>();
	/** The split of each account's unnamed charges. */
	readonly #unnamed = new Map<string, UnnamedSplit>();
	/** The latest peer id of each member's earlier ones. */
	readonly #successors = new Map<string, string>();
	/** The accounts whose missed jobs were attributed to others, which hold copies of their charges. */
	readonly #vacated = new Set<string>();
	/** Derived from the registrations, because every check of a limit asks for it. */
	#unattributed: readonly Unattributed[] | undefined;

	/** Loads saved accounts into an empty tree. */
	restore({ accounts, children, datasets, unnamed, successors, vacated }: TreeState): void {
		for (const account of vacated ?? []) this.#vacated.add(account);
		for (const [former, successor] of successors ?? []) this.#successors.set(former, successor);
		for (const state of accounts) this.#accounts.set(state.id, accountOf(state, this));
		for (const [parent, below] of children) this.#children.set(parent, below);
		for (const [name, registration] of datasets) this.#datasets.set(name, registration);
		for (const [account, dealing] of unnamed) this.#unnamed.set(account, dealing);
	}

	get state(): TreeState {
		return {
			accounts: [...this.#accounts.values()].map(stateOfAccount),
			children: this.#children,
			datasets: this.#datasets,
			unnamed: this.#unnamed,
			successors: this.#successors,
			vacated: this.#vacated,
		};
	}

	/** @param id an account's name, or the name of a dataset that uses it */
	get(id: string): Account | undefined {
		return this.#accounts.get(this.accountOf(id));
	}

	/** Resolves a dataset's name to its account. Any other name is returned unchanged. */
	accountOf(id: string): string {
		return this.#datasets.get(id)?.account ?? id;
	}

	/** Resolves a member's earlier peer id to its latest. Any other analyst is returned unchanged. */
	seatOf(analyst: string): string {
		return this.#successors.get(analyst) ?? analyst;
	}

	succeed(former: string, successor: string): void {
		for (const [earlier, latest] of this.#successors)
			if (latest === former) this.#successors.set(earlier, successor);
		this.#successors.set(former, successor);
	}

	registrationOf(dataset: string): Registration | undefined {
		return this.#datasets.get(dataset);
	}

	/** Returns the names of the datasets that share an account. */
	datasetsOf(account: string): readonly string[] {
		return [...this.#datasets].flatMap(([name, registration]) =>
			registration.account === account ? [name] : [],
		);
	}

	/** The registrations of datasets, without the marks of single jobs. */
	get registrations(): ReadonlyMap<string, Registration> {
		return new Map([...this.#datasets].filter(([name]) => splitMark(name).jobId === undefined));
	}

	get unattributed(): readonly Unattributed[] {
		this.#unattributed ??= [...this.#datasets].flatMap(([mark, { account, dealing }]) =>
			dealing === UNKNOWN_SPLIT ? { mark, account, ...splitMark(mark) } : [],
		);
		return this.#unattributed;
	}

	isVacated(account: string): boolean {
		return this.#vacated.has(account);
	}

	/** Whether an account only holds, or held, the charges of a dataset that the backup lacks. */
	isPlaceholder(account: string): boolean {
		const holds = this.unattributed.some((one) => one.account === account && one.jobId === undefined);
		if (!holds) return this.isVacated(account);
		return this.datasetsOf(account).every((name) => this.#datasets.get(name)?.dealing === UNKNOWN_SPLIT);
	}

	/** @throws AlthingError `budget.not_found`, `budget.bad_place` */
	requireRegistrable({ dataset, account: id }: RegisterRecord): void {
		const account = this.#accounts.get(id) ?? this.require(id);
		if (account.kind !== "dataset")
			throw badPlace(dataset, `"${id}" is an account of kind ${account.kind}, not a dataset account`);
		if (dataset !== id && this.#accounts.has(dataset))
			throw badPlace(dataset, "it already has its own account");
	}

	/** @returns the account that it has vacated or taken into use again, if any */
	register({ dataset, account, dealing, earlier }: RegisterRecord): string | undefined {
		const before = this.#datasets.get(dataset);
		this.#datasets.set(dataset, { account, dealing });
		this.#unattributed = undefined;
		if (earlier !== undefined) this.#unnamed.set(account, earlier === "same" ? { dealing } : earlier);
		if (this.#vacated.delete(account)) return account;

		const isAttribution = before?.dealing === UNKNOWN_SPLIT && dealing === ATTRIBUTED_SPLIT;
		if (!isAttribution || splitMark(dataset).jobId !== undefined) return undefined;
		if (this.datasetsOf(before.account).length > 0) return undefined;
		this.#vacated.add(before.account);
		return before.account;
	}

	/**
	 * Returns the partition sums that a charge counts toward: those of {@link partitionsOf}, or both if its split is
	 * unknown and there were several.
	 */
	sumsOf(charge: ChargeRecord): readonly { readonly partition: Partition; readonly dealing?: string }[] {
		const { dealing } = charge;
		const unnamed = this.#unnamed.get(charge.dataset);
		if (dealing !== undefined && (unnamed === "several" || dealing !== unnamed?.dealing))
			return partitionsOf(charge).map((partition) => ({ partition, dealing }));
		return (unnamed === "several" ? PARTITIONS : partitionsOf(charge)).map((partition) => ({ partition }));
	}

	/**
	 * Resolves a request's dataset to its account and its delivery accounts, and adds the current train/test split.
	 * @throws AlthingError `budget.not_found`
	 */
	resolve<Request extends Pick<ChargeRequest, "dataset" | "deliveries">>({
		deliveries: named,
		...request
	}: Request) {
		const { account = request.dataset, dealing } = this.registrationOf(request.dataset) ?? {};
		const all = deliveriesOf(this.require(account));
		const deliveries = named ?? all;
		if (deliveries.some((delivery) => delivery > all.length))
			throw new AlthingError("budget.not_found", `Budget "${account}" has no such delivery account.`, {
				account,
			});
		return {
			...request,
			dataset: account,
			...(dealing === undefined ? {} : { dealing }),
			...(all.length > 1 && { deliveries }),
		};
	}

	/** @throws AlthingError `budget.not_found` */
	require(id: string): Account {
		const account = this.get(id);
		if (account !== undefined) return account;
		throw new AlthingError(
			"budget.not_found",
			`There is no privacy budget named "${id}". Open the account or add the dataset first.`,
			{ account: id },
		);
	}

	/** Returns all accounts, sorted by name. */
	all(): readonly Account[] {
		return [...this.#accounts.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
	}

	childrenOf(id: string): readonly string[] {
		return this.#accounts.get(id)?.kind === "dataset" ? [] : (this.#children.get(id) ?? []);
	}

	/** Returns the datasets' accounts that an account covers. A job's account covers its parent. */
	datasetsUnder(account: Account): Account[] {
		if (account.kind === "dataset") return [account];
		if (account.kind === "job") return [this.require(account.parent ?? account.id)];
		return this.childrenOf(account.id).flatMap((child) => this.datasetsUnder(this.require(child)));
	}

	parentOf(id: string): string | undefined {
		return this.#accounts.get(id)?.parent;
	}

	ruleOf(id: string): ChildrenRule {
		return this.#accounts.get(id)?.children ?? "sequential";
	}

	deliveryRulesOf(id: string): DeliveryRules {
		return this.#accounts.get(id)?.deliveries ?? [];
	}

	/** Returns the account and its ancestors, ending with the root. */
	upwards(id: string): readonly Account[] {
		const path: Account[] = [];
		for (let next = this.get(id); next !== undefined;) {
			path.push(next);
			next = next.parent === undefined ? undefined : this.#accounts.get(next.parent);
		}
		return path;
	}

	/**
	 * Returns every account that a job's charge on a dataset must fit, ending with the root.
	 * @throws AlthingError `budget.not_found`
	 */
	pathOf(dataset: string, jobId: string): readonly Account[] {
		const { id, kind } = this.require(dataset);
		if (kind !== "dataset") {
			throw new AlthingError(
				"budget.not_found",
				`"${dataset}" is an account of kind ${kind}. Only a dataset account can be charged.`,
				{ account: dataset },
			);
		}
		const job = this.#accounts.get(jobId);
		const own = job?.kind === "job" && job.parent === id ? [job] : [];
		return [...own, ...this.upwards(dataset)];
	}

	/** @throws AlthingError `budget.account_exists`, `budget.not_found`, `budget.bad_place` */
	requireOpenable(record: OpenRecord): void {
		if (this.get(record.account) !== undefined) {
			throw new AlthingError(
				"budget.account_exists",
				`A privacy budget named "${record.account}" already exists. Choose another name, or change the existing budget's limits.`,
				{ account: record.account },
			);
		}
		if (record.kind === "job" && record.parent === undefined)
			throw badPlace(record.account, "a job's budget must have a dataset as its parent");
		if (record.kind === "job" && record.renewEveryDays !== undefined)
			throw badPlace(record.account, "a job's budget cannot be renewed");
		if (record.composition === "planned" && record.kind !== "dataset" && record.kind !== "job")
			throw badPlace(record.account, "only dataset and job accounts can be planned");
		if (record.children === "disjoint" && (record.kind === "dataset" || record.kind === "job"))
			throw badPlace(record.account, "only a group account can have disjoint children");
		if (record.parent !== undefined)
			this.#requirePlace(record.account, record.kind, this.require(record.parent));
	}

	/** @throws AlthingError `budget.not_found`, `budget.bad_place` */
	requirePlaceable(account: Account, parentId: string): void {
		const parent = this.require(parentId);
		this.#requirePlace(account.id, account.kind, parent);
		if (account.kind === "job") throw badPlace(account.id, "a job's budget must stay under its dataset");
		if (this.upwards(parentId).includes(account))
			throw badPlace(account.id, "an account cannot be its own ancestor");
	}

	#requirePlace(id: string, kind: AccountKind, parent: Account): void {
		const rank = KINDS.indexOf(kind);
		const above = KINDS.indexOf(parent.kind);
		const nests = kind === "unit" && parent.kind === "unit";
		const fits = kind === "job" ? parent.kind === "dataset" : parent.kind !== "dataset" && above < rank;
		if (!fits && !nests)
			throw badPlace(id, `an account of kind ${kind} cannot have a parent of kind ${parent.kind}`);
	}

	/** Adds an account, without checking its limits against those of other accounts. */
	insert(record: OpenRecord, at: string): Account {
		const { account: id, kind, parent } = record;
		const limits = { epsilon: record.epsilonLimit, delta: record.deltaLimit };
		const window = new Window(kind === "job" ? (parent ?? id) : id, this);
		const account: Account = {
			id,
			kind,
			parent,
			limits,
			composition: record.composition,
			children: record.children,
			frozen: undefined,
			expiresAt: record.expiresAt,
			renewEveryDays: record.renewEveryDays,
			...(record.provisional === undefined ? {} : { provisional: record.provisional }),
			openedAt: at,
			period: {
				number: 0,
				startedAt: at,
				firstCharge: 0,
				filterEpsilon: limits.epsilon,
				...(record.weights === undefined ? {} : { filterWeights: record.weights }),
				window,
			},
			lifetime: window,
			odometerEpsilon: limits.epsilon,
			...(record.weights === undefined ? {} : { odometerWeights: record.weights }),
			delegated: undefined,
			analysts: new Map(),
		};
		this.#accounts.set(id, account);
		if (parent !== undefined) this.#adopt(id, parent);
		return account;
	}

	/** Whether an account is provisional, so that its children can move even after being charged. */
	isProvisional(id: string | undefined): boolean {
		return id !== undefined && this.#accounts.get(id)?.provisional === true;
	}

	place(account: Account, parent: string): void {
		if (account.parent !== undefined) {
			const siblings = this.#children.get(account.parent) ?? [];
			this.#children.set(
				account.parent,
				siblings.filter((id) => id !== account.id),
			);
			this.#invalidateSumsFrom(account.parent);
		}
		account.parent = parent;
		this.#adopt(account.id, parent);
	}

	#adopt(child: string, parent: string): void {
		this.#children.set(parent, [...(this.#children.get(parent) ?? []), child]);
		this.#invalidateSumsFrom(parent);
	}

	#invalidateSumsFrom(parent: string): void {
		for (const account of this.upwards(parent)) {
			account.period.window.invalidateSums();
			account.lifetime.invalidateSums();
			for (const { window } of account.analysts.values()) window.invalidateSums();
		}
	}

	/** Returns the children to which an account has delegated part of its limits. */
	delegatedBelow(id: string): readonly Account[] {
		return this.childrenOf(id).flatMap((child) => {
			const account = this.#accounts.get(child);
			return account?.delegated === undefined ? [] : [account];
		});
	}

	/**
	 * Returns the limits that remain for an account's undelegated children. Delegations use basic composition,
	 * so epsilons and deltas add. Nothing is subtracted if the children are disjoint.
	 */
	undelegated(account: Account): Limits {
		if (account.children === "disjoint") return account.limits;
		let epsilon = 0;
		let delta = 0;
		for (const child of this.delegatedBelow(account.id)) {
			epsilon += held(child).epsilon;
			delta += held(child).delta;
		}
		return { epsilon: leftOf(account.limits.epsilon, epsilon), delta: leftOf(account.limits.delta, delta) };
	}
}

function badPlace(account: string, why: string): AlthingError {
	return new AlthingError(
		"budget.bad_place",
		`The privacy budget "${account}" cannot be set up this way: ${why}.`,
		{
			account,
		},
	);
}

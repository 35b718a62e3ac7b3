/**
 * The node's durable privacy ledger. Every change is written to the journal before anything that depends on
 * it is sent.
 */

import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError, codeOf, hasCode } from "../../crypto/error.ts";
import { type UnitRule, unitRefusalByPolicy } from "../../src/jobs/keys/unitRules.ts";
import { decimal } from "../../src/privacy/budget/account.ts";
import { UNKNOWN_SPLIT } from "../../src/privacy/budget/attribution.ts";
import type { ChangeRecord } from "../../src/privacy/budget/changes.ts";
import type { ChargeRequest } from "../../src/privacy/budget/charges.ts";
import { deliveriesOf } from "../../src/privacy/budget/deliveries.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { PlannedJob } from "../../src/privacy/budget/plans.ts";
import {
	type ChildrenRule,
	entryOf,
	type LedgerEntry,
	type Stamp,
} from "../../src/privacy/budget/records.ts";
import { type Stated, type TightQuery, tightAnswer } from "../../src/privacy/budget/statement.ts";
import { type Protected, withUnit } from "../../src/privacy/budget/units.ts";
import { Receipt } from "../../src/privacy/kernel/release.ts";
import { MAX_ACCOUNT_EPSILON } from "../../src/privacy/slack.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import type { RecordKind } from "../api/restoreRules.ts";
import type { Journal } from "../store/index.ts";
import { budgetEntry } from "./auditEntries.ts";
import { BudgetClock, type BudgetTime } from "./budgetClock.ts";
import { Commitments } from "./commitments.ts";
import { BUDGET_KIND, budgetsIn, isChange } from "./ledgerRecords.ts";
import { MissedCharges } from "./missedCharges.ts";
import { extendRestoreFreeze } from "./restoreFreeze.ts";

/** The author of entries that no person made, such as charges, refunds and finalizations. */
export const NODE = "node";

const DAY_MS = 86_400_000;

const AS_USUAL = { composition: "adaptive", children: "sequential" } as const;

export interface BudgetsOptions {
	readonly journal: Pick<Journal<RecordKind>, "append">;
	/** Receives an entry for every charge, refusal and change. */
	readonly audit?: Pick<AuditLog, "append">;
	/**
	 * The snapshot that replaces earlier budget records in the journal's summary. The ledger takes ownership of
	 * it.
	 */
	readonly condensed?: unknown;
	/** The bodies of the budget records after the snapshot, in order. */
	readonly records: readonly Uint8Array[];
	/** The limits for a new dataset's account. Epsilon counts as at most {@link MAX_ACCOUNT_EPSILON}. */
	readonly defaults: { readonly epsilon: number; readonly delta: number };
	/** The policy's rule for the unit of local releases. Jobs are checked when they are accepted. */
	readonly policy?: UnitRule;
	/**
	 * Runs a tight accountant query off the event loop, sharing time fairly among callers. By default, queries
	 * run inline.
	 */
	readonly tight?: (query: TightQuery, asking: string) => Promise<Stated>;
	/**
	 * Returns each dataset's train/test splits from before the ledger recorded them. Called only when needed.
	 */
	readonly earlierSplits?: () => Promise<ReadonlyMap<string, ReadonlySet<string>>>;
	/** Whether the node holds proof that its data directory was rolled back or forked. */
	readonly isRolledBack?: () => boolean;
	/** The wall clock. Defaults to the system's. */
	readonly nowMs?: () => number;
	/** A monotonic clock. Defaults to the system's. */
	readonly monotonicMs?: () => number;
}

/** The facts about a dataset's records that the ledger needs. */
export interface SplitRecords {
	/** Identifies the train/test split. It changes if any record may have changed partition. */
	readonly dealing: string;
	/** The name of another dataset with the same records, whose budget this one shares. */
	readonly sameAs?: string | undefined;
	/** Whether the operator requested a separate budget, even if this name has shared one so far. */
	readonly separate?: boolean | undefined;
	/** Set if the dataset has a person column. Its account then refuses charges per record, for good. */
	readonly unit?: "person" | undefined;
}

/** The default parent account of all datasets. */
const ORGANIZATION = "organization";
/**
 * A person may be in several datasets, so the provisional organization account gets this multiple of the
 * largest dataset limit.
 */
const SETS_OF_A_PERSON = 3;

/** The suffix of the account that a dataset gets when it leaves a shared one. */
const OWN = "-own";
const MAX_NAME_CHARACTERS = 63;

type StatedGuarantee = {
	readonly epsilon?: number;
	readonly delta?: number;
	readonly filterEpsilon?: number;
};

/** A job's epsilon at one moment: each partition's, and the larger one with its accounting method. */
export interface JobSpending extends Readonly<Record<ChargeRequest["partition"], number>> {
	/** An alias for the same records has no account of its own. */
	readonly account: string;
	readonly epsilon: number;
	readonly method: Stated["method"];
}

export class Budgets {
	readonly ledger: BudgetLedger;
	readonly commitments: Commitments;
	readonly missed: MissedCharges;
	readonly #options: BudgetsOptions;
	readonly #clock: BudgetClock;
	#earlier: ReturnType<NonNullable<BudgetsOptions["earlierSplits"]>> | undefined;
	/** The changes to accounts, in order. */
	readonly #changes: LedgerEntry[];

	/** @throws AlthingError as {@link budgetsIn} */
	constructor(options: BudgetsOptions) {
		this.#options = options;
		const { ledger, changes } = budgetsIn(options.condensed, options.records);
		this.ledger = ledger;
		this.commitments = new Commitments(ledger);
		this.missed = new MissedCharges({
			ledger,
			changesOf: (account) => this.changesOf(account),
			change: (change, by) => this.change(change, by),
			stamp: () => this.#stamp(NODE),
			write: (entry) => this.#write(entry),
			finalise: (chargeId) => this.finalise(chargeId),
		});
		const { nowMs = Date.now, monotonicMs = () => performance.now() } = options;
		const { seenAt } = ledger;
		this.#clock = new BudgetClock(seenAt === undefined ? undefined : Date.parse(seenAt), nowMs, monotonicMs);
		this.#changes = changes;
	}

	has(account: string): boolean {
		return this.ledger.account(account) !== undefined;
	}

	/**
	 * Opens a new dataset's account with the configured limits, or assigns it the account of a dataset with the
	 * same records. An existing account is kept. Records that are added under the name of missed jobs take their spending.
	 * @returns the account's name
	 * @throws AlthingError `budget.account_exists` if an account of another kind has the name,
	 *   `data.several_budgets` if the name has its own account but the records belong to another
	 */
	async openAccount(dataset: string, records?: SplitRecords): Promise<string> {
		const named = this.ledger.account(dataset)?.id;
		const shared = records?.sameAs === undefined ? undefined : this.ledger.account(records.sameAs)?.id;
		if (named === dataset && shared !== undefined && shared !== dataset)
			throw new AlthingError(
				"data.several_budgets",
				`The name ${dataset} has a privacy budget of its own, but the records that you are adding belong to budget ${shared}. Nothing was registered. Use another name or, if this match is a coincidence, add the dataset with \`--budget-of ${dataset} --reason TEXT\`.`,
				{ accounts: [dataset, shared] },
			);
		const isAbsent = this.missed.isAbsent(dataset);
		if (isAbsent && shared !== undefined && shared !== named)
			await this.missed.attribute({ mark: dataset, account: unclaimedAccountOf(dataset) }, shared, NODE);

		// A name that has referred to a shared account cannot become an account's own name.
		const leaves = records?.separate === true && named !== undefined && named !== dataset && !isAbsent;
		const wanted = leaves ? withSuffix(dataset, OWN) : (shared ?? dataset);
		if (this.ledger.account(wanted)?.kind !== "dataset") await this.#openNew(wanted);
		const { id: account, unit } = this.ledger.account(wanted)!;
		// The unit comes first, so that a crash cannot leave a dataset with persons in an account for records.
		if (records?.unit !== undefined && unit === undefined)
			await this.change({ type: "unit", account, unit: records.unit }, NODE);
		if (records !== undefined) await this.#register(dataset, account, records);
		return account;
	}

	/**
	 * Gives an account to a dataset that a missed job has read, unless it has one. The account has another name, because
	 * the records may turn out to belong to an existing one.
	 * @throws AlthingError `budget.account_exists`
	 */
	async openUnclaimed(dataset: string): Promise<void> {
		if (this.has(dataset)) return;

		const account = unclaimedAccountOf(dataset);
		if (this.ledger.account(account)?.kind !== "dataset") await this.#openNew(account);
		await this.change({ type: "register", dataset, account, dealing: UNKNOWN_SPLIT }, NODE);
	}

	/**
	 * Opens the next delivery account within a dataset's account, and returns its number.
	 * @param modifiedMs the Unix time of the delivery's oldest file, if it is known
	 * @throws AlthingError `budget.delegated`, `budget.bad_place`
	 */
	async openDelivery(account: string, composes: ChildrenRule, modifiedMs = Infinity): Promise<number> {
		const number = deliveriesOf(this.ledger.account(account) ?? {}).length + 1;
		await this.#carryOut({ type: "deliver", account, composes }, NODE);
		await this.missed.extendTo(account, number, modifiedMs);
		return number;
	}

	/** Opens the default parent of all datasets, unless it exists. */
	async openOrganization(): Promise<void> {
		if (this.has(ORGANIZATION)) return;

		const organization = { type: "open", account: ORGANIZATION, kind: "organization" } as const;
		const limits = forPeopleInSeveral(this.#options.defaults);
		await this.change({ ...organization, ...limits, ...AS_USUAL, provisional: true }, NODE);
	}

	/** Opens a dataset's account under the organization's, which is opened with the first dataset. */
	async #openNew(dataset: string): Promise<void> {
		const { epsilon, delta } = this.#options.defaults;
		await this.openOrganization();
		const isAbove = this.ledger.account(ORGANIZATION)?.kind === "organization";
		const place = isAbove ? { parent: ORGANIZATION } : {};
		const limits = { epsilonLimit: Math.min(epsilon, MAX_ACCOUNT_EPSILON), deltaLimit: delta };
		await this.change(
			{ type: "open", account: dataset, kind: "dataset", ...limits, ...place, ...AS_USUAL },
			NODE,
		);
	}

	/**
	 * Raises the provisional organization account, so that it does not block a dataset whose limits were
	 * raised.
	 */
	async #widenOrganization(): Promise<void> {
		const organization = this.ledger.account(ORGANIZATION);
		if (organization?.provisional !== true) return;
		const below = this.ledger.accounts().filter(({ parent }) => parent === ORGANIZATION);
		const { epsilon, delta } = organization.limits;
		const wanted = forPeopleInSeveral({
			epsilon: Math.max(0, ...below.map(({ limits }) => limits.epsilon)),
			delta: Math.max(0, ...below.map(({ limits }) => limits.delta)),
		});
		if (wanted.epsilonLimit <= epsilon && wanted.deltaLimit <= delta) return;
		const limits = {
			epsilonLimit: Math.max(epsilon, wanted.epsilonLimit),
			deltaLimit: Math.max(delta, wanted.deltaLimit),
		};
		await this.#carryOut({ type: "limits", account: ORGANIZATION, ...limits, provisional: true }, NODE);
	}

	async #earlierSplits(dataset: string): Promise<ReadonlySet<string> | undefined> {
		this.#earlier ??= this.#options.earlierSplits?.();
		return (await this.#earlier)?.get(dataset);
	}

	async #register(dataset: string, account: string, { dealing }: SplitRecords): Promise<void> {
		const before = this.ledger.registration(dataset);
		if (before?.account === account && before.dealing === dealing) return;
		const isFirst = this.ledger.datasetsOf(account).length === 0;
		const dealings =
			isFirst && this.ledger.totals.isCharged(account) ? await this.#earlierSplits(account) : undefined;
		const several = dealings !== undefined && dealings.size > 1 && ("several" as const);
		const same = dealings?.has(dealing) === true && ("same" as const);
		const found = several || same;
		await this.change(
			{ type: "register", dataset, account, dealing, ...(found ? { earlier: found } : {}) },
			NODE,
		);
	}

	/**
	 * Validates a change to the accounts and makes it durable.
	 * @param by the author to record
	 * @throws AlthingError as {@link BudgetLedger.prepareChange}, `store.journal_failed`
	 */
	async change(change: ChangeRecord, by: string): Promise<void> {
		const opensTop = change.type === "open" && change.parent === undefined;
		// Both take effect in one step, so that no job or charge finds the new account unfrozen.
		await Promise.all([this.#carryOut(change, by), opensTop && extendRestoreFreeze(this)]);
		if (change.type !== "register") await this.#widenOrganization();
	}

	async #carryOut(change: ChangeRecord, by: string, stamp = this.#stamp(by)): Promise<void> {
		await this.#write(this.ledger.prepareChange(change, stamp));
		if (change.type !== "renew") return;
		// Also renew a provisional parent, so that it does not block the new period.
		const { parent } = this.ledger.account(change.account) ?? {};
		if (parent !== ORGANIZATION || this.ledger.account(parent)?.provisional !== true) return;
		await this.#write(this.ledger.prepareChange({ type: "renew", account: parent }, stamp));
	}

	/**
	 * Lowers the totals above {@link MAX_ACCOUNT_EPSILON}, which releases up to 0.5.0 allowed, whatever they have spent.
	 * @returns the accounts' names
	 */
	async lowerLargeTotals(): Promise<string[]> {
		const large = this.ledger.accounts().filter(({ limits }) => limits.epsilon > MAX_ACCOUNT_EPSILON);
		for (const { id: account, limits, provisional } of large) {
			const lowered = { account, epsilonLimit: MAX_ACCOUNT_EPSILON, deltaLimit: limits.delta };
			await this.#record({ type: "limits", ...lowered, ...(provisional && { provisional }) }, NODE);
		}
		return large.map(({ id }) => id);
	}

	/** Makes an entry durable and applies it, without validating it against the ledger. */
	async #record(record: LedgerEntry["record"], by: string): Promise<void> {
		const entry = entryOf(this.#stamp(by), record);
		await this.#write(entry);
		this.ledger.apply(entry);
	}

	/**
	 * Freezes the top accounts, and so every budget.
	 * @returns their names
	 */
	async freezeAll(reason: string, by: string): Promise<string[]> {
		const top = this.ledger.accounts().filter(({ parent }) => parent === undefined);
		for (const { id, frozen } of top)
			if (frozen !== reason) await this.change({ type: "freeze", account: id, reason }, by);
		return top.map(({ id }) => id);
	}

	/** The error of every charge and job once the node knows that it has forgotten charges. Unfreezing does not lift it. */
	get rollback(): AlthingError | undefined {
		if (!this.#options.isRolledBack?.()) return undefined;
		return new AlthingError(
			"budget.rolled_back",
			"This node's data directory was rolled back, so the node does not know how much budget it has spent or what it has committed to. Run `althing doctor` to recover.",
		);
	}

	/** Makes a rollback visible in the accounts. */
	async freezeIfRolledBack(): Promise<void> {
		if (this.rollback !== undefined)
			await this.freezeAll(
				"the data directory was rolled back: what was spent since is not known here",
				NODE,
			);
	}

	/**
	 * Durably charges all requests or none. Only the receipt releases what they pay for.
	 * @param requireRoom runs right before the charge, with no other charge or renewal in between
	 * @throws AlthingError as {@link BudgetLedger.prepareCharges}, `store.journal_failed`
	 */
	async charge(requests: readonly ChargeRequest[], requireRoom = () => {}): Promise<Receipt> {
		await this.#priceAndDecide(requests, (stamp, latest) => {
			requireRoom();
			const entries = this.ledger.prepareCharges(requests, stamp, latest);
			return Promise.all(entries.map((entry) => this.#write(entry)));
		});
		return new Receipt(requests, () => this.#requireNoRollback());
	}

	#requireNoRollback(): void {
		const { rollback } = this;
		if (rollback !== undefined) throw rollback;
	}

	/**
	 * Throws the errors that {@link charge} would throw, without charging anything.
	 * @param opens set if the requests name the next delivery account of their dataset, which would compose in this way
	 */
	async check(requests: readonly ChargeRequest[], opens?: ChildrenRule): Promise<void> {
		const [first] = requests;
		const suppose = <T>(ask: () => T) =>
			opens && first ? this.ledger.supposingDelivery(first.dataset, opens, ask) : ask();
		await this.#priceAndDecide(
			requests,
			(stamp, latest) => suppose(() => this.ledger.checkCharges(requests, stamp, latest)),
			() => suppose(() => this.ledger.tightQueries(requests)),
		);
	}

	/** Whether a change to the accounts since the last call, or a renewal that is due, allows a job's refused charges. */
	async allowsRefused(jobId: string): Promise<boolean> {
		const refusal = this.commitments.refusalOf(jobId);
		if (refusal === undefined || this.rollback !== undefined) return false;

		const { requests } = refusal;
		for (const { dataset } of requests) await this.renewDue(dataset);
		if (refusal.changes === this.#changes.length) return false;
		refusal.changes = this.#changes.length;

		await this.answers(this.ledger.tightQueries(requests), jobId);
		try {
			this.#byClock(requests, (stamp, latest) => this.ledger.checkCharges(requests, stamp, latest));
			return true;
		} catch (error) {
			if (error instanceof AlthingError) return false;
			throw error;
		}
	}

	/**
	 * Runs `decide` after due renewals and tight accountant queries, and logs a synchronous refusal in the
	 * audit log.
	 */
	async #priceAndDecide<T>(
		requests: readonly ChargeRequest[],
		decide: (stamp: Stamp, latest: string) => T,
		listQueries = () => this.ledger.tightQueries(requests),
	): Promise<T> {
		for (const dataset of new Set(requests.map((request) => request.dataset))) await this.renewDue(dataset);
		for (;;) {
			const [query] = listQueries();
			if (query === undefined) break;
			this.ledger.tight.learn(query, await this.#tight(query, requests[0]?.jobId ?? NODE));
		}
		try {
			this.#requireNoRollback();
			return this.#byClock(requests, decide);
		} catch (error) {
			for (const { analyst: actor, jobId: job, dataset, round } of requests.slice(0, 1)) {
				this.commitments.noteRefusal(job, { requests, changes: this.#changes.length });
				const facts = { code: codeOf(error), round };
				await this.#options.audit?.append({ type: "budget.refused", actor, job, dataset, facts });
			}
			throw error;
		}
	}

	#byClock<T>(requests: readonly ChargeRequest[], decide: (stamp: Stamp, latest: string) => T): T {
		const { wallMs, trustedMs, hasJumped } = this.#clock.read();
		const stamp = this.#stamp(NODE);
		try {
			// Check expiry against the later clock. A wrong refusal can be retried once the clock is fixed.
			return decide(stamp, isoTime(Math.max(wallMs, trustedMs)));
		} catch (error) {
			const wall = isoTime(wallMs);
			const isDue = requests.some(({ dataset }) => this.ledger.dueRenewals(dataset, wall).length > 0);
			if (!hasJumped || !isDue || !hasCode(error, "budget.exceeded")) throw error;
			throw new AlthingError(
				"budget.clock_jumped",
				`The system clock says ${wall}, which would start a new period of this privacy budget, but the latest time that this node trusts is ${isoTime(trustedMs)}. If the clock is correct, run \`althing budget clock --confirm\`. Nothing was released.`,
				{ clock: wall, seen: isoTime(trustedMs) },
				{ cause: error },
			);
		}
	}

	/** The time used for renewal and expiry. */
	get time(): BudgetTime {
		return this.#clock.read();
	}

	/**
	 * Records the time daily, so that the next start can detect a clock jump.
	 * @returns a function that stops the timer and records the time once more
	 */
	keepTime(onFailed: (error: unknown) => void): () => Promise<void> {
		const note = () => this.#noteTime(this.#clock.read(), NODE);
		const daily = setInterval(() => note().catch(onFailed), DAY_MS);
		daily.unref();
		// A node that is killed every day reaches neither the timer nor its stop.
		const { seenAt } = this.ledger;
		if (seenAt === undefined || this.time.trustedMs - Date.parse(seenAt) >= DAY_MS) note().catch(onFailed);
		return () => {
			clearInterval(daily);
			return note();
		};
	}

	/**
	 * Accepts the wall clock as correct.
	 * @param by the person who confirmed it
	 */
	async confirmTime(by: string): Promise<BudgetTime> {
		const read = this.#clock.confirm();
		await this.#noteTime(read, by, { confirmed: true });
		return read;
	}

	#noteTime({ trustedMs }: BudgetTime, by: string, more: { readonly confirmed?: true } = {}): Promise<void> {
		return this.#record({ type: "time", seen: isoTime(trustedMs), ...more }, by);
	}

	/**
	 * Charges and immediately finalizes a release that cannot be refunded, such as the answer to a local query.
	 * @param id names the release; the charge IDs are `id/partition`
	 * @param protects whom the release protects; by default, each record
	 * @throws AlthingError `policy.unit`, or as {@link charge}; `budget.exceeded` also if accepted jobs need the budget
	 */
	async chargeForGood(
		dataset: string,
		id: string,
		analyst: string,
		costs: readonly Pick<ChargeRequest, "partition" | "event" | "extraDelta" | "deliveries">[],
		protects: Protected = {},
	): Promise<Receipt> {
		const refusal = unitRefusalByPolicy(protects, this.#options.policy ?? {}, true);
		if (refusal !== undefined)
			throw new AlthingError(refusal.code, `Nothing was charged or released, because ${refusal.reason}.`);
		const requests = costs.map(({ partition, event, extraDelta, deliveries }) => ({
			dataset,
			partition,
			jobId: id,
			round: 0,
			attempt: 0,
			chargeId: `${id}/${partition}`,
			event,
			extraDelta,
			deliveries,
			analyst,
		}));
		const inUnit = withUnit(requests, protects);
		const planned = { jobId: id, dataset, analyst, costs: inUnit };
		await this.commitments.restored;
		const receipt = await this.charge(inUnit, () => this.#requireRoomForJobs(planned));
		for (const { chargeId } of requests) await this.finalise(chargeId);
		return receipt;
	}

	#requireRoomForJobs(release: PlannedJob): void {
		const { jobId, dataset, costs } = release;
		const accepted = this.commitments.besides(jobId);
		const fitsBeside = accepted.length === 0 || this.ledger.plans.affordsAfter(accepted, release);
		// The ledger words the refusal of a release that does not fit by itself.
		if (fitsBeside || !this.ledger.plans.affords(dataset, costs, release)) return;
		throw new AlthingError(
			"budget.exceeded",
			`Nothing was charged or released, because unfinished jobs need what is left of the privacy budget of dataset "${dataset}", or of your limit on it. Lower epsilon, abort one of those jobs, or ask a privacy officer to raise the limit.`,
			{ dataset },
		);
	}

	/** Makes a job count against the limits of the token that submits it. Call it before the job is proposed. */
	recordSubmitter(jobId: string, token: string, by = NODE): Promise<void> {
		return this.#record({ type: "submit", jobId, token }, by);
	}

	/**
	 * Refunds an attempt that was not released and never will be, unless it is refunded already. The refund counts
	 * at once, so that concurrent entries describe the ledger as the journal will. A charge that uses the freed budget
	 * is written after it, and so cannot outlast it in a crash.
	 */
	async refund(chargeId: string, attempt: number): Promise<void> {
		const entry = this.ledger.refund(chargeId, attempt, this.#stamp(NODE));
		if (this.ledger.charge(chargeId).deadAttempts.includes(attempt)) return;

		this.ledger.apply(entry);
		await this.#write(entry);
	}

	/** Makes a charge final once its round is certified. */
	async finalise(chargeId: string): Promise<void> {
		const entry = this.ledger.finalise(chargeId, this.#stamp(NODE));
		this.ledger.apply(entry);
		await this.#write(entry);
	}

	/**
	 * Returns one job's epsilon, the maximum over both partitions. Delta defaults to the dataset's limit. This
	 * uses the tight accountant, as calibration did, because the RDP bound can exceed the job's stated epsilon
	 * by about 10%.
	 */
	async spentBy(dataset: string, jobId: string, stated: StatedGuarantee = {}): Promise<number> {
		return (await this.spendingOf(dataset, jobId, stated))?.epsilon ?? 0;
	}

	/**
	 * Like {@link spentBy}, with each partition's part. Undefined if the dataset has no account.
	 * @param lastRound leaves out the charges of later rounds
	 */
	async spendingOf(
		dataset: string,
		jobId: string,
		stated: StatedGuarantee = {},
		lastRound = Infinity,
	): Promise<JobSpending | undefined> {
		const account = this.ledger.account(dataset);
		if (account === undefined) return undefined;

		// Charges may be made while the accountant runs.
		const delta = stated.delta ?? account.limits.delta;
		for (;;) {
			const queries = this.ledger.jobs.queries(dataset, jobId, delta, stated.epsilon, lastRound);
			if (queries.length === 0) break;
			await this.answers(queries, jobId);
		}

		const { train, heldOut } = this.ledger.jobs.spent(
			dataset,
			jobId,
			delta,
			stated.filterEpsilon,
			[],
			lastRound,
		);
		const { epsilon, method } = heldOut.epsilon > train.epsilon ? heldOut : train;
		return { account: account.id, epsilon, method, train: train.epsilon, heldOut: heldOut.epsilon };
	}

	/**
	 * Returns the tight accountant's results, and caches them in the ledger.
	 * @param asking a job ID, or this node
	 */
	async answers(queries: readonly TightQuery[], asking = NODE): Promise<Stated[]> {
		const answers: Stated[] = [];
		for (const query of queries) {
			const known = this.ledger.tight.known(query);
			const answer = known ?? (await this.#tight(query, asking));
			if (known === undefined) this.ledger.tight.learn(query, answer);
			answers.push(answer);
		}
		return answers;
	}

	/** Returns the changes to an account, oldest first. */
	changesOf(account: string): LedgerEntry[] {
		return this.#changes.filter(({ record: { type: _, ...details } }) =>
			Object.values(details).includes(account),
		);
	}

	/** Starts the new period of each account at or above a dataset whose period has ended. */
	async renewDue(dataset: string): Promise<void> {
		for (;;) {
			const at = isoTime(this.#clock.read().trustedMs);
			// Check again each time, because a concurrent charge may have renewed an account.
			const [account] = this.ledger.dueRenewals(dataset, at);
			if (account === undefined) return;
			await this.#carryOut({ type: "renew", account }, NODE, { at, by: NODE });
		}
	}

	async #tight(query: TightQuery, asking: string): Promise<Stated> {
		const { tight } = this.#options;
		return tight === undefined ? tightAnswer(query) : tight(query, asking);
	}

	/** Writes entries to the journal in the order in which they took effect. */
	async #write(entry: LedgerEntry): Promise<void> {
		if (isChange(entry)) this.#changes.push(entry);
		const { audit, journal } = this.#options;
		const logged = budgetEntry(entry, this.ledger, entry.by === NODE ? undefined : entry.by);
		await Promise.all([
			logged && audit?.append(logged),
			journal.append(BUDGET_KIND, encodeCanonical(entry as never)),
		]);
	}

	#stamp(by: string): { at: string; by: string } {
		const { wallMs, trustedMs } = this.#clock.read();
		return { at: isoTime(Math.max(wallMs, trustedMs)), by };
	}
}

/** Names the account of a dataset that a restored node first heard of from missed jobs. */
export function unclaimedAccountOf(dataset: string): string {
	return withSuffix(dataset, "-missed");
}

function withSuffix(name: string, suffix: string): string {
	return `${name.slice(0, MAX_NAME_CHARACTERS - suffix.length)}${suffix}`;
}

export function isoTime(ms: number): string {
	return new Date(ms).toISOString();
}

function forPeopleInSeveral({ epsilon, delta }: { readonly epsilon: number; readonly delta: number }) {
	return {
		epsilonLimit: Math.min(MAX_ACCOUNT_EPSILON, decimal(SETS_OF_A_PERSON * epsilon)),
		deltaLimit: Math.min(0.5, decimal(SETS_OF_A_PERSON * delta)),
	};
}

/**
 * The privacy ledger on this node: whatever changes it is in the journal before anything that
 * depends on it leaves.
 */
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError, codeOf, hasCode } from "../../crypto/error.ts";
import { decimal } from "../../src/privacy/budget/account.ts";
import type { ChangeRecord } from "../../src/privacy/budget/changes.ts";
import type { ChargeRequest } from "../../src/privacy/budget/charges.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import { entryOf, type LedgerEntry, type Stamp } from "../../src/privacy/budget/records.ts";
import { type Stated, type TightQuestion, tightAnswer } from "../../src/privacy/budget/statement.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import type { Journal } from "../store/index.ts";
import { budgetEntry } from "./auditEntries.ts";
import { BudgetClock, type BudgetTime } from "./budgetClock.ts";
import { BUDGET_KIND, budgetsIn, isChange } from "./ledgerRecords.ts";

/** Who charges, refunds and finalises: no person. */
export const NODE = "node";

const DAY_MS = 86_400_000;

const AS_USUAL = { composition: "adaptive", children: "sequential" } as const;

export interface BudgetsOptions {
	readonly journal: Pick<Journal, "append">;
	/** Is told of every charge, refusal and change. */
	readonly audit?: Pick<AuditLog, "append">;
	/** What the journal's summary has in place of its earlier budget records; taken over. */
	readonly condensed?: unknown;
	/** Bodies of the journal's budget records after that, in order. */
	readonly records: readonly Uint8Array[];
	/** Limits of a data set's account when the data set is added. */
	readonly defaults: { readonly epsilon: number; readonly delta: number };
	/** Answers a tight accountant's question away from the event loop, in turns by who asks; default: here. */
	readonly tight?: (question: TightQuestion, asking: string) => Promise<Stated>;
	/** All dealings of data sets, by name, that there have been before budgets told them apart; asked where it matters. */
	readonly earlierSplits?: () => Promise<ReadonlyMap<string, ReadonlySet<string>>>;
	/** Wall clock; default the system's. */
	readonly nowMs?: () => number;
	/** Runs with the process; default the system's. */
	readonly monotonicMs?: () => number;
}

/** What the ledger has to know of a data set's records. */
export interface DealtRecords {
	/** The same for as long as every record stays in the part, training or held-out, that it is in. */
	readonly dealing: string;
	/** Name of another data set of the same records: they have one budget. */
	readonly sameAs?: string | undefined;
	/** The operator wants a separate budget, even if the name has shared another one so far. */
	readonly separate?: boolean | undefined;
}

/** The account above all data sets that are added. */
export const ORGANIZATION = "organization";
/** Until somebody decides on its limits, they are so many times the largest below it: a person may be in several sets. */
const SETS_OF_A_PERSON = 3;

/** Ends the name of the account that a dataset gets when it leaves a shared one. */
const OWN = "-own";
const MAX_NAME_CHARACTERS = 63;

export class Budgets {
	readonly ledger: BudgetLedger;
	readonly #options: BudgetsOptions;
	readonly #clock: BudgetClock;
	#earlier: ReturnType<NonNullable<BudgetsOptions["earlierSplits"]>> | undefined;
	/** Decisions about accounts, in order. */
	readonly #changes: LedgerEntry[];

	/** @throws AlthingError as {@link budgetsIn} */
	constructor(options: BudgetsOptions) {
		this.#options = options;
		const { ledger, changes } = budgetsIn(options.condensed, options.records);
		this.ledger = ledger;
		const { nowMs = Date.now, monotonicMs = () => performance.now() } = options;
		const { seenAt } = ledger;
		this.#clock = new BudgetClock(seenAt === undefined ? undefined : Date.parse(seenAt), nowMs, monotonicMs);
		this.#changes = changes;
	}

	has(account: string): boolean {
		return this.ledger.account(account) !== undefined;
	}

	/**
	 * Gives a new data set its account, with the configured limits, or that of a data set with the same records; one
	 * that exists stays.
	 * @returns the account's name
	 * @throws AlthingError `budget.account_exists` where an account of another kind has the name,
	 *   `data.several_budgets` where the name has its own account and the records have another
	 */
	async openAccount(dataset: string, records?: DealtRecords): Promise<string> {
		const named = this.ledger.account(dataset)?.id;
		const shared = records?.sameAs === undefined ? undefined : this.ledger.account(records.sameAs)?.id;
		if (named === dataset && shared !== undefined && shared !== dataset)
			throw new AlthingError(
				"data.several_budgets",
				`The name ${dataset} has a privacy budget of its own, but its records belong to budget ${shared}. Nothing was registered. Use another name or, if the match is false, add it with \`--budget-of ${dataset} --reason TEXT\`.`,
				{ accounts: [dataset, shared] },
			);
		// A name that has stood for a shared account cannot become an account's own name.
		const leaves = records?.separate === true && named !== undefined && named !== dataset;
		const wanted = leaves
			? `${dataset.slice(0, MAX_NAME_CHARACTERS - OWN.length)}${OWN}`
			: (shared ?? dataset);
		if (this.ledger.account(wanted)?.kind !== "dataset") await this.#openNew(wanted);
		const account = this.ledger.account(wanted)!.id;
		if (records !== undefined) await this.#register(dataset, account, records);
		return account;
	}

	/** Below the account of the whole organization, which is opened with the first data set. */
	async #openNew(dataset: string): Promise<void> {
		const { epsilon, delta } = this.#options.defaults;
		if (!this.has(ORGANIZATION)) {
			const organization = { type: "open", account: ORGANIZATION, kind: "organization" } as const;
			const limits = forPeopleInSeveral({ epsilon, delta });
			await this.change({ ...organization, ...limits, ...AS_USUAL, provisional: true }, NODE);
		}
		const isAbove = this.ledger.account(ORGANIZATION)?.kind === "organization";
		const place = isAbove ? { parent: ORGANIZATION } : {};
		const limits = { epsilonLimit: epsilon, deltaLimit: delta };
		await this.change(
			{ type: "open", account: dataset, kind: "dataset", ...limits, ...place, ...AS_USUAL },
			NODE,
		);
	}

	/** Whoever raises the limits of a data set means that it may be used so, not that the provisional account stops it. */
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

	async #register(dataset: string, account: string, { dealing }: DealtRecords): Promise<void> {
		const before = this.ledger.registration(dataset);
		if (before?.account === account && before.dealing === dealing) return;
		const isFirst = this.ledger.datasetsOf(account).length === 0;
		const dealings =
			isFirst && this.ledger.isCharged(account) ? await this.#earlierSplits(account) : undefined;
		const several = dealings !== undefined && dealings.size > 1 && ("several" as const);
		const same = dealings?.has(dealing) === true && ("same" as const);
		const found = several || same;
		await this.change(
			{ type: "register", dataset, account, dealing, ...(found ? { earlier: found } : {}) },
			NODE,
		);
	}

	/**
	 * A change of accounts, checked and durable.
	 * @param by who decided it, for the record
	 * @throws AlthingError as {@link BudgetLedger.prepareChange}, `store.journal_failed`
	 */
	async change(change: ChangeRecord, by: string): Promise<void> {
		await this.#carryOut(change, by);
		if (change.type !== "register") await this.#widenOrganization();
	}

	async #carryOut(change: ChangeRecord, by: string, stamp = this.#stamp(by)): Promise<void> {
		await this.#write(this.ledger.prepareChange(change, stamp));
		if (change.type !== "renew") return;
		// As with limits: what a new period may spend is not for the provisional account above to stop.
		const { parent } = this.ledger.account(change.account) ?? {};
		if (parent !== ORGANIZATION || this.ledger.account(parent)?.provisional !== true) return;
		await this.#write(this.ledger.prepareChange({ type: "renew", account: parent }, stamp));
	}

	/**
	 * Charges a release, all of it or nothing, durably, before it leaves.
	 * @throws AlthingError as {@link BudgetLedger.prepareCharges}, `store.journal_failed`
	 */
	async charge(requests: readonly ChargeRequest[]): Promise<void> {
		await this.#whenPriced(requests, (stamp, latest) => {
			const entries = this.ledger.prepareCharges(requests, stamp, latest);
			return Promise.all(entries.map((entry) => this.#write(entry)));
		});
	}

	/** Refuses what {@link charge} would refuse now, with the same errors. Charges nothing. */
	async check(requests: readonly ChargeRequest[]): Promise<void> {
		await this.#whenPriced(requests, (stamp, latest) => this.ledger.checkCharges(requests, stamp, latest));
	}

	/** Runs `decide` once the ledger is up to date for the requests, and audits a refusal that it throws at once. */
	async #whenPriced<T>(
		requests: readonly ChargeRequest[],
		decide: (stamp: Stamp, latest: string) => T,
	): Promise<T> {
		for (const dataset of new Set(requests.map((request) => request.dataset))) await this.#renewDue(dataset);
		for (;;) {
			const [question] = this.ledger.tightQuestions(requests);
			if (question === undefined) break;
			this.ledger.learn(question, await this.#tight(question, requests[0]?.jobId ?? NODE));
		}
		try {
			return this.#byClock(requests, decide);
		} catch (error) {
			for (const { analyst: actor, jobId: job, dataset, round } of requests.slice(0, 1)) {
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
			// Expired by either of them: what is refused now can be charged when the clock is right.
			return decide(stamp, isoTime(Math.max(wallMs, trustedMs)));
		} catch (error) {
			const wall = isoTime(wallMs);
			const isDue = requests.some(({ dataset }) => this.ledger.dueRenewals(dataset, wall).length > 0);
			if (!hasJumped || !isDue || !hasCode(error, "budget.exceeded")) throw error;
			throw new AlthingError(
				"budget.clock_jumped",
				`A new period of this privacy budget would begin by the clock, which says ${wall} and was at ${isoTime(trustedMs)} when this node last counted on it. If it is right now, say so: \`althing budget clock --confirm\`. Nothing was released.`,
				{ clock: wall, seen: isoTime(trustedMs) },
				{ cause: error },
			);
		}
	}

	/** The time by which budgets are renewed and expire. */
	get time(): BudgetTime {
		return this.#clock.read();
	}

	/** Writes down once a day which time it is, for the next start to know a jump of the clock. @returns ends that */
	keepTime(onFailed: (error: unknown) => void): () => Promise<void> {
		const note = () => this.#noteTime(this.#clock.read(), NODE);
		const daily = setInterval(() => note().catch(onFailed), DAY_MS);
		daily.unref();
		return () => {
			clearInterval(daily);
			return note();
		};
	}

	/** @param by who says that the wall clock is right */
	async confirmTime(by: string): Promise<BudgetTime> {
		const read = this.#clock.confirm();
		await this.#noteTime(read, by, { confirmed: true });
		return read;
	}

	async #noteTime(
		{ trustedMs }: BudgetTime,
		by: string,
		more: { readonly confirmed?: true } = {},
	): Promise<void> {
		const entry = entryOf(this.#stamp(by), { type: "time", seen: isoTime(trustedMs), ...more });
		await this.#write(entry);
		this.ledger.apply(entry);
	}

	/**
	 * Charges what nothing can take back, such as an answer of this node alone: whatever happens
	 * from here on, it stays charged.
	 * @param id names what is released: charges are `id/partition`
	 * @throws AlthingError as {@link charge}
	 */
	async chargeForGood(
		dataset: string,
		id: string,
		analyst: string,
		costs: readonly Pick<ChargeRequest, "partition" | "event" | "extraDelta">[],
	): Promise<void> {
		const requests = costs.map(({ partition, event, extraDelta }) => ({
			dataset,
			partition,
			jobId: id,
			round: 0,
			attempt: 0,
			chargeId: `${id}/${partition}`,
			event,
			extraDelta,
			analyst,
		}));
		await this.charge(requests);
		for (const { chargeId } of requests) await this.finalise(chargeId);
	}

	/** Takes back an attempt of a charge, of which nothing was released or ever will be. */
	async refund(chargeId: string, attempt: number): Promise<void> {
		const entry = this.ledger.refund(chargeId, attempt, this.#stamp(NODE));
		await this.#write(entry);
		this.ledger.apply(entry);
	}

	/** Its round is certified: the charge stays for good. */
	async finalise(chargeId: string): Promise<void> {
		const entry = this.ledger.finalise(chargeId, this.#stamp(NODE));
		await this.#write(entry);
		this.ledger.apply(entry);
	}

	/**
	 * Epsilon of one job alone at a delta, default the data set's limit on it: the larger of its two
	 * parts'. By the tight accountant, as the job's noise was sized: the Renyi bound of a job that
	 * keeps its promise to the letter may state a tenth more than it promises.
	 */
	async spentBy(
		dataset: string,
		jobId: string,
		promise: { readonly epsilon?: number; readonly delta?: number; readonly filterEpsilon?: number } = {},
	): Promise<number> {
		const account = this.ledger.account(dataset);
		if (account === undefined) return 0;
		const delta = promise.delta ?? account.limits.delta;
		await this.settleJob(dataset, jobId, delta, promise.epsilon);
		const { train, heldOut } = this.ledger.jobSpent(dataset, jobId, delta, promise.filterEpsilon);
		return Math.max(train.epsilon, heldOut.epsilon);
	}

	/** Has the tight accountant work out what one job has spent, at a delta; charges made meanwhile included. */
	async settleJob(dataset: string, jobId: string, delta: number, promisedEpsilon?: number): Promise<void> {
		for (;;) {
			const questions = this.ledger.jobQuestions(dataset, jobId, delta, promisedEpsilon);
			if (questions.length === 0) return;
			await this.answers(questions, jobId);
		}
	}

	/** The tight accountant's answers, which the ledger keeps. @param asking a job, or this node */
	async answers(questions: readonly TightQuestion[], asking = NODE): Promise<Stated[]> {
		const answers: Stated[] = [];
		for (const question of questions) {
			const known = this.ledger.learned(question);
			const answer = known ?? (await this.#tight(question, asking));
			if (known === undefined) this.ledger.learn(question, answer);
			answers.push(answer);
		}
		return answers;
	}

	/** Decisions about an account, oldest first. */
	changesOf(account: string): { at: string; by: string; change: string }[] {
		return this.#changes.flatMap(({ at, by, record }) => {
			const { type, ...details } = record;
			if (!Object.values(details).includes(account)) return [];
			return [{ at, by, change: `${type} ${JSON.stringify(details)}` }];
		});
	}

	async #renewDue(dataset: string): Promise<void> {
		for (;;) {
			const at = isoTime(this.#clock.read().trustedMs);
			// Asked anew each time: another charge may have renewed an account in the meantime.
			const [account] = this.ledger.dueRenewals(dataset, at);
			if (account === undefined) return;
			await this.#carryOut({ type: "renew", account }, NODE, { at, by: NODE });
		}
	}

	async #tight(question: TightQuestion, asking: string): Promise<Stated> {
		const { tight } = this.#options;
		return tight === undefined ? tightAnswer(question) : tight(question, asking);
	}

	/** Entries reach the journal in the order in which they took effect. */
	async #write(entry: LedgerEntry): Promise<void> {
		if (isChange(entry)) this.#changes.push(entry);
		const { audit, journal } = this.#options;
		const told = budgetEntry(entry, this.ledger, entry.by === NODE ? undefined : entry.by);
		await Promise.all([
			told && audit?.append(told),
			journal.append(BUDGET_KIND, encodeCanonical(entry as never)),
		]);
	}

	#stamp(by: string): { at: string; by: string } {
		const { wallMs, trustedMs } = this.#clock.read();
		return { at: isoTime(Math.max(wallMs, trustedMs)), by };
	}
}

function isoTime(ms: number): string {
	return new Date(ms).toISOString();
}

function forPeopleInSeveral({ epsilon, delta }: { readonly epsilon: number; readonly delta: number }) {
	return {
		epsilonLimit: decimal(SETS_OF_A_PERSON * epsilon),
		deltaLimit: Math.min(0.5, decimal(SETS_OF_A_PERSON * delta)),
	};
}

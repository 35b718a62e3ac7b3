/**
 * Maintains the records that auditors read: jobs, participants, aggregation sessions, mechanism executions
 * and budgets. They are descriptive; the journal is authoritative.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { PrivacyGuarantee } from "#src/jobs/traits.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import { mechanismOf } from "#src/privacy/budget/report.ts";
import type { RoundView } from "../../api/jobs/jobs.ts";
import type { Budgets, JobSpending } from "../../budget/budgets.ts";
import { CURVE_POINT } from "../../models/evaluationView.ts";
import type { MechanismExecution, Participant, Store } from "../../store/index.ts";
import type { FinishedRound, Payment, Recovered } from "../runs/run.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

type Facts = MechanismExecution["parameters"];

/** Who took part in a round, and in which joint computation. */
type Attendance = Pick<
	FinishedRound,
	"round" | "attempt" | "outcome" | "invited" | "survivors" | "stateHash" | "session"
> & { readonly usage: Pick<RoundView, "coordinator" | "seconds"> };

export class RecordKeeping {
	readonly #store: Store;
	readonly #budgets: Budgets;
	/** The epsilon recorded so far, by budget and partition. Each execution records only its increase. */
	readonly #consumed = new Map<string, number>();
	/** The records of each job's participants, which every round changes. */
	readonly #participants = new WeakMap<JobRuntime, Map<PeerId, Participant>>();

	constructor(store: Store, budgets: Budgets) {
		this.#store = store;
		this.#budgets = budgets;
	}

	/** Writes the job's current record. */
	async recordJob(job: JobRuntime, status: string, completedAt?: string): Promise<void> {
		const { spec, proposal } = job;
		const { recorded } = traitsOf(spec);
		const before = await this.#store.jobs.get(job.jobId);
		const startedAt =
			before?.startedAt ?? (job.agreement.started === undefined ? undefined : new Date().toISOString());
		await this.#store.jobs.put(job.jobId, {
			id: job.jobId,
			name: spec.name,
			technique: spec.technique,
			privacyParameters: facts(recorded.privacy),
			dataSet: facts(spec.data),
			modelConfig: facts(recorded.model),
			status,
			createdBy: proposal.submitter,
			createdAt: proposal.createdAt,
			...(startedAt === undefined ? {} : { startedAt }),
			...(completedAt === undefined ? {} : { completedAt: before?.completedAt ?? completedAt }),
		});
	}

	/** Reads what the job has spent so far. Later charges do not change the result. */
	spendingOf({ spec, jobId }: JobRuntime): Promise<JobSpending | undefined> {
		return this.#budgets.spendingOf(spec.data.set, jobId, traitsOf(spec).promise);
	}

	/**
	 * Returns what a job had spent when a round was certified. That was by the next round's decision, and a further
	 * round may have been charged before the records were written. Unlike {@link spendingOf}, this reads all of the
	 * job's charges, so it is only for recovery.
	 */
	spendingAt(
		{ dataset, jobId, round }: Pick<ChargeView, "dataset" | "jobId" | "round">,
		promise: PrivacyGuarantee | undefined,
	): Promise<JobSpending | undefined> {
		return this.#budgets.spendingOf(dataset, jobId, promise, round + 1);
	}

	/** Records a completed round: its participants, its session and its local cost. */
	async recordRound(
		job: JobRuntime,
		finished: FinishedRound,
		spending: JobSpending | undefined,
	): Promise<void> {
		const { metrics, usage, payment } = finished;
		await Promise.all([
			this.#recordAttendance(job, finished),
			this.recordRelease(job, { metrics, seconds: usage.seconds }, payment, spending),
		]);
	}

	/**
	 * Records a certified round's participants and session, if a crash came before they were written. The session's
	 * parameters are unknown, and mark it as recovered.
	 */
	async recoverAttendance(
		job: JobRuntime,
		view: RoundView,
		{ type, ...result }: Pick<Attendance, "outcome" | "stateHash"> & { readonly type: string },
	): Promise<void> {
		const isEvaluation = view.round >= traitsOf(job.spec).rounds;
		// Any attempt counts: earlier versions rebuilt a PSI's history with another attempt than its session has.
		const recorded = await Array.fromAsync(this.#store.sessions.keys(`${job.jobId}/${view.round}/`));
		if (isEvaluation || recorded.length > 0) return;

		const session = { type, parameters: { recovered: true } };
		await this.#recordAttendance(job, { ...view, ...result, invited: view.cohort, usage: view, session });
	}

	/** Records the mechanism executions and budget use of a release. */
	async recordRelease(
		job: JobRuntime,
		{ metrics, seconds }: Pick<FinishedRound, "metrics"> & { readonly seconds: number },
		{ charges, mechanism }: Payment,
		spending: JobSpending | undefined,
	): Promise<void> {
		if (charges.length === 0 || spending === undefined) return;
		const at = new Date().toISOString();
		const { spec, jobId } = job;
		const ran = {
			mechanism: traitsOf(spec).recorded.mechanism,
			parameters: facts(mechanism),
			metrics,
			durationMs: seconds * 1000,
			at,
		};
		await Promise.all([
			...charges.map((charge) => this.#recordExecution(charge, ran, spending[charge.partition])),
			this.#recordBudget(spec, jobId, spending, at),
		]);
	}

	/**
	 * Writes the executions that a crash left unrecorded after a certified round. Their duration is unknown and
	 * recorded as 0, and their parameters mark them as recovered.
	 * @param promise the job's; without it, epsilon is stated at the account's delta
	 */
	async recover({ charges, rounds }: Recovered, promise?: PrivacyGuarantee): Promise<void> {
		const metrics = rounds.at(-1)?.metrics ?? {};
		for (const charge of charges) {
			if ((await this.#store.mechanismExecutions.get(charge.chargeId)) !== undefined) continue;
			const spending = await this.spendingAt(charge, promise);
			const ran = {
				mechanism: mechanismOf(charge.event),
				parameters: { recovered: true },
				metrics,
				durationMs: 0,
				at: new Date().toISOString(),
			};
			await this.#recordExecution(charge, ran, spending?.[charge.partition] ?? 0);
		}
	}

	async #recordAttendance(job: JobRuntime, attendance: Attendance): Promise<void> {
		const at = new Date().toISOString();
		await Promise.all([
			...(job.participants ?? []).map((peer) => this.#recordParticipant(job, peer, attendance, at)),
			this.#recordSession(job, attendance, at),
		]);
	}

	async #recordParticipant(
		job: JobRuntime,
		peer: PeerId,
		{ survivors, invited, usage }: Attendance,
		at: string,
	): Promise<void> {
		const id = `${job.jobId}/${peer}`;
		const known = this.#participants.getOrInsert(job, new Map());
		const before = known.get(peer) ?? (await this.#store.participants.get(id));

		const survived = survivors.includes(peer);
		const member = job.charter.members.find((one) => one.peer === peer);
		const record: Participant = {
			id,
			jobId: job.jobId,
			peer,
			type: peer === usage.coordinator ? "coordinator" : "client",
			connection: { addresses: [...(member?.addresses ?? [])] },
			dataCharacteristics: facts(member?.declared ?? {}),
			participationRounds: (before?.participationRounds ?? 0) + (survived ? 1 : 0),
			status: survived
				? "active"
				: invited.includes(peer)
					? "missed the last round"
					: "not selected for the last round",
			registeredAt: before?.registeredAt ?? at,
			lastSeenAt: survived ? at : (before?.lastSeenAt ?? at),
		};
		await this.#store.participants.put(id, record);
		known.set(peer, record);
	}

	async #recordSession(job: JobRuntime, attendance: Attendance, at: string): Promise<void> {
		const { session, survivors, stateHash, outcome, usage } = attendance;
		if (session === undefined) return;
		const id = sessionId(job, attendance);
		await this.#store.sessions.put(id, {
			id,
			jobId: job.jobId,
			type: session.type,
			parties: [...survivors],
			securityParameters: facts(session.parameters),
			resultHash: toHex(stateHash),
			status: outcome,
			createdAt: new Date(Date.parse(at) - usage.seconds * 1000).toISOString(),
			completedAt: at,
		});
	}

	/**
	 * Records one mechanism execution on one partition, with the epsilon that it added to the job's total.
	 * @param spent that total
	 */
	async #recordExecution(charge: ChargeView, ran: Execution, spent: number): Promise<void> {
		const { chargeId, dataset, jobId, partition, round, event } = charge;
		const id = budgetId(dataset, jobId);
		const part = `${id}/${partition}`;
		const stored = this.#consumed.has(part) ? 0 : await this.#consumedEarlier(charge);
		// Another charge of this part may have been counted meanwhile.
		const earlier = this.#consumed.get(part) ?? stored;
		this.#consumed.set(part, Math.max(spent, earlier));
		await this.#store.mechanismExecutions.put(chargeId, {
			id: chargeId,
			budgetId: id,
			mechanism: ran.mechanism,
			parameters: { ...ran.parameters, round, partition, event: facts(event) },
			epsilonConsumed: Math.max(0, spent - earlier),
			deltaConsumed: charge.extraDelta,
			utilityMetrics: facts(withoutCurves(ran.metrics)),
			durationMs: ran.durationMs,
			executedAt: ran.at,
		});
	}

	async #consumedEarlier({ dataset, jobId, partition }: ChargeView): Promise<number> {
		const id = budgetId(dataset, jobId);
		let consumed = 0;
		for await (const [, execution] of this.#store.mechanismExecutions.entries(`${jobId}/`)) {
			if (execution.budgetId === id && execution.parameters.partition === partition)
				consumed += execution.epsilonConsumed;
		}
		return consumed;
	}

	async #recordBudget(spec: Specification, jobId: string, spending: JobSpending, at: string): Promise<void> {
		const { promise } = traitsOf(spec);
		if (promise === undefined) return;
		const id = budgetId(spending.account, jobId);
		const before = await this.#store.budgets.get(id);
		const { epsilon, delta } = promise;
		await this.#store.budgets.put(id, {
			id,
			jobId,
			totalEpsilon: epsilon,
			totalDelta: delta,
			consumedEpsilon: spending.epsilon,
			consumedDelta: delta,
			compositionMethod: spending.method,
			// By parallel composition, each partition may spend the full budget. With `sitesPerPerson` above 1, both
			// partitions' totals include training and evaluation.
			allocation: { training: { epsilon, delta }, evaluation: { epsilon, delta } },
			createdAt: before?.createdAt ?? at,
			updatedAt: at,
		});
	}
}

/** The recorded facts of a mechanism execution. */
interface Execution {
	readonly mechanism: string;
	readonly parameters: Facts;
	readonly metrics: FinishedRound["metrics"];
	readonly durationMs: number;
	readonly at: string;
}

function withoutCurves(metrics: Execution["metrics"]): Execution["metrics"] {
	return Object.fromEntries(Object.entries(metrics).filter(([name]) => !CURVE_POINT.test(name)));
}

function sessionId({ jobId }: JobRuntime, { round, attempt }: Pick<Attendance, "round" | "attempt">): string {
	return `${jobId}/${round}/${attempt}`;
}

function budgetId(dataset: string, jobId: string): string {
	return `${dataset}/${jobId}`;
}

/** A plain JSON copy without keys that have no value. */
function facts(value: object): Facts {
	return JSON.parse(JSON.stringify(value)) as Facts;
}
